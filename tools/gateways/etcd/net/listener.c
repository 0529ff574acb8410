// SPDX-License-Identifier: LGPL-2.1-or-later
#include <errno.h>
#include <limits.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>
#include "base/options.h"
#include "net/conn.h"
#include "net/listener.h"
#include "net/server.h"

/* The pause after accept(2) has failed, for example for lack of descriptors. */
#define ACCEPT_PAUSE_MS 100
/* The connection of a host that has died ends after a minute. */
#define KEEPALIVE_IDLE_S 30
#define KEEPALIVE_INTERVAL_S 10
#define KEEPALIVE_PROBES 3
#define PORT_MAX 65535

/* An address of either family. */
struct address {
	union {
		struct sockaddr any;
		struct sockaddr_in v4;
		struct sockaddr_in6 v6;
	};
	socklen_t len;
};

struct listener {
	struct kit_watch watch;
	struct address address;
};

static struct gsock_loop *loop;
static struct kit_timer pause_timer;
static struct listener listeners[OPTION_VALUES_MAX];
static size_t nlisteners;

/* ---- addresses ---- */

static bool is_loopback(const struct address *a)
{
	if (a->any.sa_family == AF_INET6)
		return IN6_IS_ADDR_LOOPBACK(&a->v6.sin6_addr);
	return ntohl(a->v4.sin_addr.s_addr) >> IN_CLASSA_NSHIFT ==
	       IN_LOOPBACKNET;
}

static bool is_wildcard(const struct address *a)
{
	if (a->any.sa_family == AF_INET6)
		return IN6_IS_ADDR_UNSPECIFIED(&a->v6.sin6_addr);
	return a->v4.sin_addr.s_addr == htonl(INADDR_ANY);
}

static unsigned int port_of(const struct address *a)
{
	return ntohs(a->any.sa_family == AF_INET6 ? a->v6.sin6_port :
						    a->v4.sin_port);
}

/* Write @a as HOST:PORT, and return @text. */
static const char *format(const struct address *a, char text[ADDRESS_TEXT_MAX])
{
	char host[INET6_ADDRSTRLEN + sizeof("%interface-name.")] = "?";

	getnameinfo(&a->any, a->len, host, sizeof(host), NULL, 0,
		    NI_NUMERICHOST);
	snprintf(text, ADDRESS_TEXT_MAX,
		 a->any.sa_family == AF_INET6 ? "[%s]:%u" : "%s:%u", host,
		 port_of(a));
	return text;
}

static bool is_port(const char *text)
{
	return *text && !text[strspn(text, "0123456789")] &&
	       strtoul(text, NULL, 10) <= PORT_MAX;
}

/* Return the first address of @text, which is HOST:PORT or [HOST]:PORT. */
static struct address resolve(const char *text)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	const char *colon = strrchr(text, ':');
	struct address address = {};
	struct addrinfo *found;
	char *host;
	int err;

	if (!colon || colon == text || !is_port(colon + 1) || strchr(text, '/'))
		die(EXIT_USAGE, "--listen needs HOST:PORT, such as "
				"127.0.0.1:2379 or [::1]:2379");

	if (*text == '[' && colon[-1] == ']')
		host = strndup(text + 1, colon - text - strlen("[]"));
	else
		host = strndup(text, colon - text);

	err = getaddrinfo(check_alloc(host), colon + 1, &hints, &found);
	if (err)
		die(EXIT_FAILURE, "cannot resolve %s: %s", host,
		    gai_strerror(err));

	address.len = found->ai_addrlen;
	memcpy(&address, found->ai_addr, found->ai_addrlen);
	freeaddrinfo(found);
	free(host);
	return address;
}

static const char *scheme(void)
{
	return options.cert ? "https" : "http";
}

static void print_url(FILE *out, const struct listener *l, const char *given)
{
	char text[ADDRESS_TEXT_MAX], host[HOST_NAME_MAX + 1] = "";
	int given_len = strrchr(given, ':') - given;

	/* A name is kept, because the certificate probably has it. */
	gethostname(host, sizeof(host) - 1);
	if (is_wildcard(&l->address))
		snprintf(text, sizeof(text), "%s", host);
	else
		snprintf(text, sizeof(text), "%.*s", given_len, given);
	fprintf(out, "%s://%s:%u", scheme(), text, port_of(&l->address));
}

char *listeners_urls(void)
{
	size_t count = options.advertise.count, size, i;
	char *urls;
	FILE *out = check_alloc(open_memstream(&urls, &size));

	for (i = 0; i < (count ? count : nlisteners); i++) {
		if (i)
			fputc(',', out);
		if (count)
			fputs(options.advertise.values[i], out);
		else
			print_url(out, &listeners[i], options.listen.values[i]);
	}
	fclose(out);
	return check_alloc(urls);
}

/* ---- sockets ---- */

static void poll_listeners(uint32_t events)
{
	size_t i;

	for (i = 0; i < nlisteners; i++)
		if (kit_watch(loop, &listeners[i].watch, events))
			die(EXIT_FAILURE, "cannot poll a socket: %m");
}

void listeners_accept(void)
{
	poll_listeners(EPOLLIN);
}

static void pause_ended(struct kit_timer *timer)
{
	listeners_accept();
}

static void listener_ready(struct kit_watch *watch, uint32_t events)
{
	struct address peer = { .len = sizeof(peer.v6) };
	char text[ADDRESS_TEXT_MAX];
	int fd;

	fd = accept4(watch->fd, &peer.any, &peer.len,
		     SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd >= 0) {
		server_add(fd, format(&peer, text));
	} else if (errno != EAGAIN && errno != ECONNABORTED) {
		log_limited("cannot accept a connection: %m");
		poll_listeners(0);
		kit_timer_start(loop, &pause_timer, ACCEPT_PAUSE_MS);
	}
}

static void set_option(int fd, int level, int name, int value)
{
	if (setsockopt(fd, level, name, &value, sizeof(value)))
		die(EXIT_FAILURE, "cannot configure a socket: %m");
}

static void open_listener(struct listener *l, const char *given)
{
	struct address *a = &l->address;
	int fd;

	*a = resolve(given);
	if (!options.cert && !options.insecure && !is_loopback(a))
		die(EXIT_USAGE,
		    "other hosts can reach %s: give --cert, --key and "
		    "--client-ca, or accept anybody with --insecure",
		    given);

	fd = socket(a->any.sa_family,
		    SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		die(EXIT_FAILURE, "cannot listen on %s: %m", given);

	/* The connections inherit these. */
	set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
	set_option(fd, SOL_SOCKET, SO_KEEPALIVE, 1);
	set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, KEEPALIVE_IDLE_S);
	set_option(fd, IPPROTO_TCP, TCP_KEEPINTVL, KEEPALIVE_INTERVAL_S);
	set_option(fd, IPPROTO_TCP, TCP_KEEPCNT, KEEPALIVE_PROBES);
	set_option(fd, IPPROTO_TCP, TCP_NODELAY, 1);

	if (bind(fd, &a->any, a->len) || listen(fd, SOMAXCONN) ||
	    getsockname(fd, &a->any, &a->len))
		die(EXIT_FAILURE, "cannot listen on %s: %m", given);

	l->watch = (struct kit_watch){ .fd = fd, .fn = listener_ready };
}

void listeners_open(struct gsock_loop *event_loop)
{
	loop = event_loop;
	pause_timer.fn = pause_ended;
	for (nlisteners = 0; nlisteners < options.listen.count; nlisteners++)
		open_listener(&listeners[nlisteners],
			      options.listen.values[nlisteners]);
}

void listeners_log(void)
{
	char text[ADDRESS_TEXT_MAX];
	size_t i;

	for (i = 0; i < nlisteners; i++)
		log_line("listening on %s://%s%s", scheme(),
			 format(&listeners[i].address, text),
			 options.client_ca ? "" : ", for any client");
}

void listeners_close(void)
{
	kit_timer_stop(loop, &pause_timer);
	poll_listeners(0);
	while (nlisteners)
		close(listeners[--nlisteners].watch.fd);
}
