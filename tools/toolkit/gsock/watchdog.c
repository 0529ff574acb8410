// SPDX-License-Identifier: GPL-2.0
/* Arm, feed and disarm a watchdog device; see watchdog.h. */
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include <linux/major.h>
#include <linux/watchdog.h>
#include "watchdog.h"

/* The minor number of /dev/watchdog, which is another name for watchdog0. */
#define LEGACY_MINOR 130
/* Written before close(2), this character stops the timer. */
#define MAGIC_CLOSE "V"

/*
 * Return why @path must not be opened, or NULL. Opening a watchdog starts its timer, so
 * it is then too late to find out that it cannot be stopped.
 */
static const char *check_device(const char *path)
{
	char name[64] = "/sys/class/watchdog/watchdog0/nowayout";
	struct stat device;
	int nowayout;
	FILE *file;

	if (stat(path, &device))
		return "does not exist: load its driver, such as softdog";

	if (device.st_rdev != makedev(MISC_MAJOR, LEGACY_MINOR))
		sprintf(name, "/sys/dev/char/%u:%u/nowayout",
			major(device.st_rdev), minor(device.st_rdev));
	file = S_ISCHR(device.st_mode) ? fopen(name, "re") : NULL;
	if (!file)
		return "is not listed in /sys/class/watchdog";

	nowayout = getc(file);
	fclose(file);
	if (nowayout != '0')
		return "cannot be stopped: load its driver with nowayout=0";
	return NULL;
}

bool watchdog_arm(struct watchdog *dog, const struct cmd *cmd)
{
	int seconds = dog->timeout_s;
	const char *problem;

	if (!dog->path)
		return true;

	problem = check_device(dog->path);
	if (problem)
		return cmd_error(cmd, false, "--watchdog: %s %s", dog->path,
				 problem);

	dog->fd = open(dog->path, O_WRONLY | O_CLOEXEC);
	if (dog->fd < 0)
		return cmd_error(cmd, false, "--watchdog: cannot open %s: %m",
				 dog->path);

	/* The driver returns the timeout that it has chosen, which may be longer. */
	if (ioctl(dog->fd, WDIOC_SETTIMEOUT, &seconds) ||
	    seconds != dog->timeout_s) {
		watchdog_disarm(dog);
		return cmd_error(
			cmd, false,
			"--watchdog: %s has no timeout of %d s: choose "
			"another stop time",
			dog->path, dog->timeout_s);
	}
	return true;
}

void watchdog_feed(const struct watchdog *dog)
{
	if (dog->fd >= 0)
		ioctl(dog->fd, WDIOC_KEEPALIVE, 0);
}

void watchdog_disarm(struct watchdog *dog)
{
	if (dog->fd < 0)
		return;

	if (write(dog->fd, MAGIC_CLOSE, 1) != 1)
		warn("cannot stop the watchdog %s", dog->path);
	close(dog->fd);
	dog->fd = -1;
}
