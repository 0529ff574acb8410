// SPDX-License-Identifier: GPL-2.0
/*
 * hold_rtnl: hold the kernel's rtnl_mutex until killed. IP_ADD_MEMBERSHIP reads its
 * argument under that mutex, and here faults on a page that is never supplied.
 * Prints "held", or the reason why this kernel does not allow it.
 */
#include <linux/userfaultfd.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static void *join_group(void *page)
{
	setsockopt(socket(AF_INET, SOCK_DGRAM, 0), IPPROTO_IP,
		   IP_ADD_MEMBERSHIP, page, sizeof(struct ip_mreqn));
	return NULL;
}

int main(void)
{
	void *page = mmap(NULL, getpagesize(), PROT_READ | PROT_WRITE,
			  MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	struct uffdio_register area = {
		.range = { (unsigned long)page, getpagesize() },
		.mode = UFFDIO_REGISTER_MODE_MISSING,
	};
	struct uffdio_api api = { .api = UFFD_API };
	int faults = syscall(SYS_userfaultfd, 0);
	struct uffd_msg fault;
	pthread_t thread;

	if (faults < 0 || ioctl(faults, UFFDIO_API, &api) ||
	    ioctl(faults, UFFDIO_REGISTER, &area)) {
		perror("userfaultfd");
		return 1;
	}

	pthread_create(&thread, NULL, join_group, page);
	if (read(faults, &fault, sizeof(fault)) != sizeof(fault)) {
		perror("read");
		return 1;
	}

	puts("held");
	fflush(stdout);
	pause();
	return 0;
}
