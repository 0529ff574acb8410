// SPDX-License-Identifier: LGPL-2.1-or-later
#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/log.h"
#include "base/options.h"

#define DEFAULT_ADDRESS "127.0.0.1:2379"
#define DEV_STORE "dev"
#define MIB (1UL << 20)
#define MEMORY_DEFAULT_MIB 256
#define MEMORY_MIN_MIB 16
#define MEMORY_MAX_MIB 4000
#define CONNECTIONS_DEFAULT 4096
#define CONNECTIONS_MAX 100000

struct options options;

static const char usage[] =
	"usage: gsock-etcd [OPTION...] STORE\n"
	"       gsock-etcd [OPTION...] --dev DIR\n"
	"Serve etcd's v3 API, by gRPC and JSON, from a gsock store.\n"
	"\n"
	"  --dev DIR           run a store of its own in DIR, without the "
	"module\n"
	"  --listen HOST:PORT  listen here (" DEFAULT_ADDRESS "); repeatable\n"
	"  --advertise URL     the address for the member list; repeatable\n"
	"  --name NAME         the name for the member list (the host name)\n"
	"  --cert FILE         the certificate chain of the gateway\n"
	"  --key FILE          its private key\n"
	"  --client-ca FILE    the authorities that certify clients\n"
	"  --allow NAME        accept only certificates for NAME; repeatable\n"
	"  --no-client-auth    use TLS, but accept any client\n"
	"  --insecure          use no TLS, and accept any client\n"
	"  --read-only         refuse all writes\n"
	"  --memory MIB        memory for requests, responses and watches "
	"(256)\n"
	"  --connections N     the most connections at a time (4096)\n"
	"  --help, --version\n";

enum {
	OPT_DEV = 256,
	OPT_LISTEN,
	OPT_ADVERTISE,
	OPT_NAME,
	OPT_CERT,
	OPT_KEY,
	OPT_CLIENT_CA,
	OPT_ALLOW,
	OPT_NO_CLIENT_AUTH,
	OPT_INSECURE,
	OPT_READ_ONLY,
	OPT_MEMORY,
	OPT_CONNECTIONS,
	OPT_HELP,
	OPT_VERSION,
};

static const struct option long_options[] = {
	{ "dev", required_argument, NULL, OPT_DEV },
	{ "listen", required_argument, NULL, OPT_LISTEN },
	{ "advertise", required_argument, NULL, OPT_ADVERTISE },
	{ "name", required_argument, NULL, OPT_NAME },
	{ "cert", required_argument, NULL, OPT_CERT },
	{ "key", required_argument, NULL, OPT_KEY },
	{ "client-ca", required_argument, NULL, OPT_CLIENT_CA },
	{ "allow", required_argument, NULL, OPT_ALLOW },
	{ "no-client-auth", no_argument, NULL, OPT_NO_CLIENT_AUTH },
	{ "insecure", no_argument, NULL, OPT_INSECURE },
	{ "read-only", no_argument, NULL, OPT_READ_ONLY },
	{ "memory", required_argument, NULL, OPT_MEMORY },
	{ "connections", required_argument, NULL, OPT_CONNECTIONS },
	{ "help", no_argument, NULL, OPT_HELP },
	{ "version", no_argument, NULL, OPT_VERSION },
	{}
};

static bool no_client_auth;

static void add_value(struct option_values *list, const char *name,
		      const char *value)
{
	if (list->count == OPTION_VALUES_MAX)
		die(EXIT_USAGE, "--%s can be given at most %d times", name,
		    OPTION_VALUES_MAX);
	list->values[list->count++] = value;
}

static size_t parse_number(const char *name, const char *text, size_t min,
			   size_t max)
{
	char *end;
	unsigned long number = strtoul(text, &end, 10);

	if (!isdigit(*text) || *end || number < min || number > max)
		die(EXIT_USAGE, "--%s needs a number from %zu to %zu", name,
		    min, max);
	return number;
}

/* Return @text, which the member list is to show. Clients separate URLs by commas. */
static const char *check_word(const char *name, const char *text)
{
	const char *c;

	for (c = text; isgraph((unsigned char)*c) && *c != ','; c++)
		;
	if (*c || c == text)
		die(EXIT_USAGE,
		    "--%s needs printable ASCII characters, and no space or "
		    "comma",
		    name);
	return text;
}

static const char *check_url(const char *url)
{
	if (strncmp(url, "http://", strlen("http://")) &&
	    strncmp(url, "https://", strlen("https://")))
		die(EXIT_USAGE,
		    "--advertise needs a URL such as https://db1:2379");
	return check_word("advertise", url);
}

/* For OpenSSL, a name that begins with a dot would match all names in that domain. */
static const char *check_client_name(const char *name)
{
	if (!*name || *name == '.')
		die(EXIT_USAGE, "--allow needs the whole name of a client");
	return name;
}

static void take_option(int option, const char *value)
{
	switch (option) {
	case OPT_DEV:
		options.dev_dir = value;
		break;
	case OPT_LISTEN:
		add_value(&options.listen, "listen", value);
		break;
	case OPT_ADVERTISE:
		add_value(&options.advertise, "advertise", check_url(value));
		break;
	case OPT_NAME:
		options.name = check_word("name", value);
		break;
	case OPT_CERT:
		options.cert = value;
		break;
	case OPT_KEY:
		options.key = value;
		break;
	case OPT_CLIENT_CA:
		options.client_ca = value;
		break;
	case OPT_ALLOW:
		add_value(&options.allow, "allow", check_client_name(value));
		break;
	case OPT_NO_CLIENT_AUTH:
		no_client_auth = true;
		break;
	case OPT_INSECURE:
		options.insecure = true;
		break;
	case OPT_READ_ONLY:
		options.read_only = true;
		break;
	case OPT_MEMORY:
		options.memory = MIB * parse_number("memory", value,
						    MEMORY_MIN_MIB,
						    MEMORY_MAX_MIB);
		break;
	case OPT_CONNECTIONS:
		options.connections =
			parse_number("connections", value, 1, CONNECTIONS_MAX);
		break;
	case OPT_HELP:
		fputs(usage, stdout);
		exit(EXIT_SUCCESS);
	case OPT_VERSION:
		puts("gsock-etcd " VERSION);
		exit(EXIT_SUCCESS);
	default:
		die(EXIT_USAGE, "see 'gsock-etcd --help'");
	}
}

/* Whoever is accepted gets the gateway's rights in the store, so that must be deliberate. */
static void check_security(void)
{
	bool wants_tls = options.cert || options.key || options.client_ca ||
			 options.allow.count || no_client_auth;

	if (options.insecure && wants_tls)
		die(EXIT_USAGE, "--insecure excludes the options for TLS");

	/* net/listener.c confines the second case to loopback addresses. */
	if (options.insecure || (options.dev_dir && !wants_tls))
		return;

	if (!options.cert || !options.key)
		die(EXIT_USAGE,
		    "clients get full access to the store: give --cert, --key "
		    "and --client-ca, or accept anybody with --insecure");
	if (no_client_auth && (options.client_ca || options.allow.count))
		die(EXIT_USAGE,
		    "--no-client-auth excludes --client-ca and --allow");
	if (!no_client_auth && !options.client_ca)
		die(EXIT_USAGE,
		    "clients get full access to the store: give --client-ca, "
		    "or accept anybody with --no-client-auth");
}

void options_parse(int argc, char **argv)
{
	int option;

	options.memory = MEMORY_DEFAULT_MIB * MIB;
	options.connections = CONNECTIONS_DEFAULT;
	while ((option = getopt_long(argc, argv, "", long_options, NULL)) != -1)
		take_option(option, optarg);

	if (options.dev_dir && optind == argc)
		options.store = DEV_STORE;
	else if (!options.dev_dir && optind == argc - 1)
		options.store = argv[optind];
	else
		die(EXIT_USAGE, "name one store, or give --dev DIR; see "
				"'gsock-etcd --help'");

	if (!options.listen.count)
		add_value(&options.listen, "listen", DEFAULT_ADDRESS);
	check_security();
}
