// SPDX-License-Identifier: GPL-2.0
/*
 * LSM hooks: a security module can deny each call on a group socket, and a
 * denied call has no effect. The tests attach a BPF LSM program that denies
 * this process at one hook.
 */
#include <bpf/bpf.h>
#include <bpf/btf.h>
#include <stdio.h>
#include <sys/wait.h>
#include "harness.h"
#include "sockets.h"

NEEDS_GUEST("it attaches to security hooks")

/* An errno that AF_GROUP never returns by itself. */
#define REFUSED EKEYREJECTED

static struct btf *btf;

/* Fail this process's calls at @hook with @error, until the returned descriptor is closed. */
static int refuse(const char *hook, int error)
{
	const struct bpf_insn code[] = {
		{ BPF_JMP | BPF_CALL, .imm = BPF_FUNC_get_current_pid_tgid },
		{ BPF_JMP32 | BPF_JEQ | BPF_K, .off = 2, .imm = getpid() },
		{ BPF_ALU64 | BPF_MOV | BPF_K, .imm = 0 },
		{ .code = BPF_JMP | BPF_EXIT },
		{ BPF_ALU64 | BPF_MOV | BPF_K, .imm = -error },
		{ .code = BPF_JMP | BPF_EXIT },
	};
	LIBBPF_OPTS(bpf_prog_load_opts, opts,
		    .expected_attach_type = BPF_LSM_MAC);
	char func[64];
	int prog, link;

	snprintf(func, sizeof(func), "bpf_lsm_socket_%s", hook);
	opts.attach_btf_id = btf__find_by_name_kind(btf, func, BTF_KIND_FUNC);
	prog = bpf_prog_load(BPF_PROG_TYPE_LSM, NULL, "GPL", code,
			     ARRAY_SIZE(code), &opts);
	link = prog < 0 ? prog : bpf_raw_tracepoint_open(NULL, prog);
	close(prog);
	return link;
}

#define IS_REFUSED(hook, call) do {			\
	int link = refuse(hook, REFUSED);		\
							\
	ASSERT_LE(0, link);				\
	EXPECT_EQ(REFUSED, (call) < 0 ? errno : 0);	\
	close(link);					\
} while (0)

/* Check that the call is denied with the program attached, and succeeds without it. */
#define HOOKED(hook, call) do {		\
	IS_REFUSED(hook, call);		\
	EXPECT_LE(0, call);		\
} while (0)

TEST(each_hook_can_deny)
{
	struct group_xfer st = { .flags = GROUP_XFER_DONATE };
	struct sockaddr_group addr = addr_of("lsm");
	int a, b = group_socket(), client = group_socket(), conn;
	socklen_t len = sizeof(addr);
	struct group_status status;
	struct group_event ev;

	if (access("/sys/kernel/btf/vmlinux", F_OK))
		SKIP(return, "this kernel has no BTF");
	btf = btf__load_vmlinux_btf();
	ASSERT_NE(NULL, btf);
	HOOKED("create", a = group_socket());
	HOOKED("setsockopt",
	       setsockopt(a, SOL_GROUP, GROUP_XFER, &st, sizeof(st)));
	HOOKED("getsockopt", status_of(a, &status));
	HOOKED("bind", try_join(a, "lsm"));
	HOOKED("recvmsg", recv(a, &ev, sizeof(ev), 0));
	HOOKED("connect", connect(client, (void *)&addr, len));
	HOOKED("getpeername", getpeername(client, (void *)&addr, &len));
	HOOKED("getsockname", getsockname(a, (void *)&addr, &len));
	HOOKED("sendmsg", send(a, "x", 1, 0));
	EXPECT_EQ(1, next(a, &ev, sizeof(ev), NULL));
	EXPECT_EQ(0, drain(a));

	/* The sockets of a state transfer are subject to the hooks as well. */
	setsockopt(b, SOL_GROUP, GROUP_XFER, &st, sizeof(st));
	ASSERT_EQ(0, try_join(b, "lsm"));
	ASSERT_LT(0, next(b, &ev, sizeof(ev), NULL));
	HOOKED("accept", conn = accept(b, NULL, NULL));
	IS_REFUSED("recvmsg", recv(conn, &ev, 1, MSG_DONTWAIT));
	HOOKED("shutdown", shutdown(a, SHUT_WR));
}

/* Return what @command prints if socket() fails with EACCES, as SELinux makes it do. */
static const char *output_when_denied(char *const command[])
{
	static char text[512];
	FILE *output = tmpfile();

	if (!fork()) {
		/* The duplicate keeps the hook attached across the exec. */
		if (dup(refuse("create", EACCES)) >= 0 && dup2(fileno(output), STDERR_FILENO) >= 0)
			execvp(command[0], command);
		_exit(127);
	}
	wait(NULL);

	rewind(output);
	text[fread(text, 1, sizeof(text) - 1, output)] = '\0';
	fclose(output);
	printf("# %s", text);
	return text;
}

TEST(commands_name_the_security_module)
{
	char *const lock[] = { "gsock", "lock", "lsm", "--", "true", NULL };
	char *const cat[] = { "gsockctl", "cat", "lsm", NULL };

	if (access("/sys/kernel/btf/vmlinux", F_OK))
		SKIP(return, "this kernel has no BTF");
	btf = btf__load_vmlinux_btf();
	ASSERT_NE(NULL, btf);

	EXPECT_NE(NULL, strstr(output_when_denied(lock), "security module"));
	EXPECT_NE(NULL, strstr(output_when_denied(cat), "security module"));
}

TEST_HARNESS_MAIN
