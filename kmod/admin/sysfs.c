// SPDX-License-Identifier: GPL-2.0
/*
 * /sys/class/group: one directory for each group with local members, and
 * "%node" for the node, tagged with the network namespace. Sysfs is for people
 * and scripts; the stable interface for applications is netlink.
 *
 * A device that outlived its namespace would crash the kernel, so all devices
 * are removed at namespace exit, before the engine whose statistics they show.
 */
#include <linux/device.h>
#include <linux/netdevice.h>
#include <linux/slab.h>
#include "admin/sysfs.h"
#include "member/group.h"
#include "member/order.h"
#include "node/setup.h"

/* Maximum number of directories of groups in one namespace. */
#define GSK_SYSFS_MAX 1024
/* No group has this directory, since a "%" in its name is escaped. */
#define GSK_NODE_NAME "%node"

/**
 * struct gsk_dev - the sysfs directory of a group or of the node
 * @dev: the device; its release function frees this structure
 * @list: entry in the namespace's list of devices
 * @gn: the namespace, which outlives the device
 * @name: name of the group; empty for the node
 */
struct gsk_dev {
	struct device dev;
	struct list_head list;
	struct gsk_net *gn;
	char name[GROUP_NAME_MAX + 1];
};

static struct gsk_dev *to_gsk_dev(const struct device *dev)
{
	return container_of(dev, struct gsk_dev, dev);
}

/* ---- attributes ---- */

static const char *const gsk_orders[] = {
	[GROUP_ORDER_NONE] = "none",	 [GROUP_ORDER_FIFO] = "fifo",
	[GROUP_ORDER_CAUSAL] = "causal", [GROUP_ORDER_TOTAL] = "total",
	[GROUP_ORDER_SAFE] = "safe",	 [GROUP_ORDER_LOSSY] = "lossy",
};

/* What the files of a group show. The pointers in @info must not be followed. */
struct gsk_group_snapshot {
	struct gpe_group_info info;
	struct gsk_group_stats stats;
	u32 members;
	int directory_err; /* see gpe_directory_check() */
};

static int gsk_group_snapshot(struct gsk_dev *gd, struct gsk_group_snapshot *s)
{
	struct gsk_net *gn = gd->gn;
	int err;

	spin_lock_bh(&gn->lock);
	err = gpe_group_find(gn->node, gd->name, &s->info);
	if (!err) {
		gsk_group_stats(gn, s->info.host, &s->stats);
		s->members = s->info.view->n;
		s->directory_err = gpe_directory_check(gn->node);
	}
	spin_unlock_bh(&gn->lock);
	return err;
}

/* Define the file @name, whose arguments to @fmt refer to the snapshot s. */
#define GSK_GROUP_ATTR(name, fmt, ...)                                       \
	static ssize_t name##_show(struct device *dev,                       \
				   struct device_attribute *attr, char *buf) \
	{                                                                    \
		struct gsk_group_snapshot s;                                 \
		int err = gsk_group_snapshot(to_gsk_dev(dev), &s);           \
                                                                             \
		if (err)                                                     \
			return err;                                          \
		return sysfs_emit(buf, fmt "\n", __VA_ARGS__);               \
	}                                                                    \
	static DEVICE_ATTR_RO(name)

GSK_GROUP_ATTR(view_id, "%llu.%llu", s.info.installed.epoch,
	       s.info.installed.seq);
GSK_GROUP_ATTR(order, "%s", gsk_orders[gsk_props_order(&s.info.props)]);
GSK_GROUP_ATTR(msg_max, "%u",
	       s.info.props.msg_max ? s.info.props.msg_max : GROUP_MSG_MAX);
GSK_GROUP_ATTR(local_members, "%u", s.stats.locals);
GSK_GROUP_ATTR(backlog, "%u", s.info.backlog);
GSK_GROUP_ATTR(queue_len, "%u", s.stats.queued);
GSK_GROUP_ATTR(queue_bytes, "%llu", s.stats.queued_bytes);
GSK_GROUP_ATTR(delivered, "%llu", s.info.delivered);
GSK_GROUP_ATTR(sent, "%llu", s.info.sent);

/* Unlike the other files, this one makes a statement about other nodes. */
static ssize_t members_show(struct device *dev, struct device_attribute *attr,
			    char *buf)
{
	struct gsk_group_snapshot s;
	int err = gsk_group_snapshot(to_gsk_dev(dev), &s);

	if (err)
		return err;
	if (s.directory_err)
		return s.directory_err;
	return sysfs_emit(buf, "%u\n", s.members);
}
static DEVICE_ATTR_RO(members);

static struct attribute *gsk_group_attrs[] = {
	&dev_attr_view_id.attr,
	&dev_attr_members.attr,
	&dev_attr_order.attr,
	&dev_attr_msg_max.attr,
	&dev_attr_local_members.attr,
	&dev_attr_backlog.attr,
	&dev_attr_queue_len.attr,
	&dev_attr_queue_bytes.attr,
	&dev_attr_delivered.attr,
	&dev_attr_sent.attr,
	NULL,
};
ATTRIBUTE_GROUPS(gsk_group);

/* The files of the counters, indexed by enum gpe_counter. */
static struct device_attribute gsk_counters[GPE_CNT_N];
static struct attribute *gsk_counter_attrs[GPE_CNT_N + 1];

static ssize_t gsk_counter_show(struct device *dev,
				struct device_attribute *attr, char *buf)
{
	u64 val[GPE_CNT_N];

	gsk_node_counters(to_gsk_dev(dev)->gn, val);
	return sysfs_emit(buf, "%llu\n", val[attr - gsk_counters]);
}

static const struct attribute_group gsk_counter_group = {
	.name = "counters",
	.attrs = gsk_counter_attrs,
};

static ssize_t node_id_show(struct device *dev, struct device_attribute *attr,
			    char *buf)
{
	struct gpe_cfg cfg;

	gsk_node_get_cfg(to_gsk_dev(dev)->gn, &cfg);
	return sysfs_emit(buf, "%u\n", cfg.id);
}
static DEVICE_ATTR_RO(node_id);

static struct attribute *gsk_node_attrs[] = { &dev_attr_node_id.attr, NULL };
static const struct attribute_group gsk_node_attr_group = {
	.attrs = gsk_node_attrs,
};

static const struct attribute_group *gsk_node_groups[] = { &gsk_node_attr_group,
							   &gsk_counter_group,
							   NULL };

/* ---- the class ---- */

static gsk_ns_tag *gsk_class_namespace(gsk_const_device *dev)
{
	return gsk_net_tag(to_gsk_dev(dev)->gn->net);
}

static void gsk_dev_release(struct device *dev)
{
	kfree(to_gsk_dev(dev));
}

static struct class gsk_class = {
	.name = "group",
	.dev_release = gsk_dev_release,
	.ns_type = &net_ns_type_operations,
	.namespace = gsk_class_namespace,
};

/* Escape as %XX the bytes that are special in a path or in a device name. */
static void gsk_sysfs_name(const char *name, char *out)
{
	bool only_dots = !strcmp(name, ".") || !strcmp(name, "..");

	for (; *name; name++) {
		/* The driver core uses "!" for "/". */
		if (only_dots || *name == '!' || *name == '%')
			out += sprintf(out, "%%%02X", (u8)*name);
		else
			*out++ = *name;
	}
	*out = '\0';
}

static struct gsk_dev *gsk_dev_find(struct gsk_net *gn, const char *name)
{
	struct gsk_dev *gd;

	list_for_each_entry(gd, &gn->sysfs.devs, list)
		if (!strcmp(gd->name, name))
			return gd;
	return NULL;
}

/* Add the directory of the group @name, or of the node if that is "". */
static void gsk_dev_add(struct gsk_net *gn, const char *name)
{
	/* An escaped byte takes three. */
	char dir[3 * GROUP_NAME_MAX + 1] = GSK_NODE_NAME;
	bool is_group = *name;
	struct gsk_dev *gd;

	gd = kzalloc(sizeof(*gd), GFP_KERNEL);
	if (!gd)
		return;
	strscpy(gd->name, name, sizeof(gd->name));
	gd->gn = gn;

	device_initialize(&gd->dev);
	gd->dev.class = &gsk_class;
	gd->dev.groups = is_group ? gsk_group_groups : gsk_node_groups;
	dev_set_uevent_suppress(&gd->dev, true);

	if (is_group)
		gsk_sysfs_name(name, dir);
	if (dev_set_name(&gd->dev, "%s", dir) || device_add(&gd->dev)) {
		/* This frees @gd. The next change of the group tries again. */
		put_device(&gd->dev);
		return;
	}

	list_add_tail(&gd->list, &gn->sysfs.devs);
	if (is_group)
		gn->sysfs.n++;
}

static void gsk_dev_del(struct gsk_net *gn, struct gsk_dev *gd)
{
	bool is_group = *gd->name;

	list_del(&gd->list);
	if (is_group)
		gn->sysfs.n--;
	device_unregister(&gd->dev);
}

void gsk_sysfs_update(struct gsk_net *gn, const char *name, bool shown)
{
	struct gsk_dev *gd = gsk_dev_find(gn, name);

	if (gd && !shown)
		gsk_dev_del(gn, gd);
	else if (!gd && shown && gn->sysfs.n < GSK_SYSFS_MAX)
		gsk_dev_add(gn, name);
}

void gsk_sysfs_net_exit(struct gsk_net *gn)
{
	struct gsk_dev *gd, *next;

	list_for_each_entry_safe(gd, next, &gn->sysfs.devs, list)
		gsk_dev_del(gn, gd);
}

int gsk_sysfs_init(void)
{
	int i;

	for (i = 0; i < GPE_CNT_N; i++) {
		struct device_attribute *attr = &gsk_counters[i];

		sysfs_attr_init(&attr->attr);
		attr->attr.name = gpe_counter_names[i];
		attr->attr.mode = 0444;
		attr->show = gsk_counter_show;
		gsk_counter_attrs[i] = &attr->attr;
	}

	return class_register(&gsk_class);
}

void gsk_sysfs_exit(void)
{
	class_unregister(&gsk_class);
}
