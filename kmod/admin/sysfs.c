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
#include "member/user.h"
#include "node/setup.h"

#define GSK_SYSFS_MAX 1024
#define GSK_NODE_NAME "%node"

/**
 * struct gsk_dev - the sysfs directory of a group or of the node
 * @dev: the device; its release function frees this structure
 * @list: entry in the namespace's list of devices, under the sysfs mutex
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

enum gsk_stat {
	GSK_STAT_VIEW_ID,
	GSK_STAT_MEMBERS,
	GSK_STAT_ORDER,
	GSK_STAT_MSG_MAX,
	GSK_STAT_LOCALS,
	GSK_STAT_BACKLOG,
	GSK_STAT_QUEUE_LEN,
	GSK_STAT_QUEUE_BYTES,
	GSK_STAT_DELIVERED,
	GSK_STAT_SENT,
};

struct gsk_group_attr {
	struct device_attribute attr;
	enum gsk_stat which;
};

static const char *const gsk_orders[] = {
	[GROUP_ORDER_NONE] = "none",	 [GROUP_ORDER_FIFO] = "fifo",
	[GROUP_ORDER_CAUSAL] = "causal", [GROUP_ORDER_TOTAL] = "total",
	[GROUP_ORDER_SAFE] = "safe",	 [GROUP_ORDER_LOSSY] = "lossy",
};

static ssize_t gsk_stat_text(const struct gpe_group_info *g,
			     const struct gsk_group_stats *f,
			     enum gsk_stat which, char *buf)
{
	switch (which) {
	case GSK_STAT_VIEW_ID:
		return sysfs_emit(buf, "%llu.%llu\n", g->installed.epoch,
				  g->installed.seq);
	case GSK_STAT_MEMBERS:
		return sysfs_emit(buf, "%u\n", g->view->n);
	case GSK_STAT_ORDER:
		return sysfs_emit(buf, "%s\n",
				  gsk_orders[gpe_props_level(&g->props)]);
	case GSK_STAT_MSG_MAX:
		return sysfs_emit(buf, "%u\n", g->props.msg_max ?
						       g->props.msg_max :
						       GROUP_MSG_MAX);
	case GSK_STAT_LOCALS:
		return sysfs_emit(buf, "%u\n", f->locals);
	case GSK_STAT_BACKLOG:
		return sysfs_emit(buf, "%u\n", g->backlog);
	case GSK_STAT_QUEUE_LEN:
		return sysfs_emit(buf, "%u\n", f->queued);
	case GSK_STAT_QUEUE_BYTES:
		return sysfs_emit(buf, "%llu\n", f->queued_bytes);
	case GSK_STAT_DELIVERED:
		return sysfs_emit(buf, "%llu\n", g->delivered);
	case GSK_STAT_SENT:
		return sysfs_emit(buf, "%llu\n", g->sent);
	}
	return -EINVAL;
}

static ssize_t gsk_group_show(struct device *dev,
			      struct device_attribute *attr, char *buf)
{
	struct gsk_dev *gd = to_gsk_dev(dev);
	struct gsk_net *gn = gd->gn;
	struct gpe_group_info info;
	struct gsk_group_stats f;
	ssize_t ret = -ENOENT;

	spin_lock_bh(&gn->lock);
	if (gn->node && !gpe_group_find(gn->node, gd->name, &info)) {
		gsk_group_stats(gn, info.host, &f);
		ret = gsk_stat_text(
			&info, &f,
			container_of(attr, struct gsk_group_attr, attr)->which,
			buf);
	}
	spin_unlock_bh(&gn->lock);
	return ret;
}

#define GSK_STAT(_name, _which)                                    \
	static struct gsk_group_attr gsk_attr_##_name = {          \
		.attr = __ATTR(_name, 0444, gsk_group_show, NULL), \
		.which = _which,                                   \
	}

GSK_STAT(view_id, GSK_STAT_VIEW_ID);
GSK_STAT(members, GSK_STAT_MEMBERS);
GSK_STAT(order, GSK_STAT_ORDER);
GSK_STAT(msg_max, GSK_STAT_MSG_MAX);
GSK_STAT(local_members, GSK_STAT_LOCALS);
GSK_STAT(backlog, GSK_STAT_BACKLOG);
GSK_STAT(queue_len, GSK_STAT_QUEUE_LEN);
GSK_STAT(queue_bytes, GSK_STAT_QUEUE_BYTES);
GSK_STAT(delivered, GSK_STAT_DELIVERED);
GSK_STAT(sent, GSK_STAT_SENT);

static struct attribute *gsk_group_attrs[] = {
	&gsk_attr_view_id.attr.attr,
	&gsk_attr_members.attr.attr,
	&gsk_attr_order.attr.attr,
	&gsk_attr_msg_max.attr.attr,
	&gsk_attr_local_members.attr.attr,
	&gsk_attr_backlog.attr.attr,
	&gsk_attr_queue_len.attr.attr,
	&gsk_attr_queue_bytes.attr.attr,
	&gsk_attr_delivered.attr.attr,
	&gsk_attr_sent.attr.attr,
	NULL
};

static const struct attribute_group gsk_group_attr_group = {
	.attrs = gsk_group_attrs,
};

static const struct attribute_group *gsk_group_groups[] = {
	&gsk_group_attr_group, NULL
};

struct gsk_counter_attr {
	struct device_attribute attr;
	enum gpe_counter nr;
};

static ssize_t gsk_counter_show(struct device *dev,
				struct device_attribute *attr, char *buf)
{
	enum gpe_counter nr =
		container_of(attr, struct gsk_counter_attr, attr)->nr;
	u64 val[GPE_CNT_N];

	gsk_node_counters(to_gsk_dev(dev)->gn, val);
	return sysfs_emit(buf, "%llu\n", val[nr]);
}

static struct gsk_counter_attr gsk_counters[GPE_CNT_N];
static struct attribute *gsk_counter_attrs[GPE_CNT_N + 1];

static const struct attribute_group gsk_counter_group = {
	.name = "counters",
	.attrs = gsk_counter_attrs,
};

static ssize_t node_id_show(struct device *dev, struct device_attribute *attr,
			    char *buf)
{
	struct gsk_net *gn = to_gsk_dev(dev)->gn;
	struct gpe_addr self = {};

	spin_lock_bh(&gn->lock);
	if (gn->node)
		gpe_self(gn->node, &self);
	spin_unlock_bh(&gn->lock);
	return sysfs_emit(buf, "%u\n", self.node);
}
static DEVICE_ATTR_RO(node_id);

static struct attribute *gsk_node_attrs[] = { &dev_attr_node_id.attr, NULL };
static const struct attribute_group gsk_node_attr_group = {
	.attrs = gsk_node_attrs,
};

static const struct attribute_group *gsk_node_groups[] = {
	&gsk_node_attr_group, &gsk_counter_group, NULL
};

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
	bool dots = !strcmp(name, ".") || !strcmp(name, "..");

	for (; *name; name++) {
		if (*name == '!' || *name == '%' || (dots && *name == '.'))
			out += sprintf(out, "%%%02X", (u8)*name);
		else
			*out++ = *name;
	}
	*out = '\0';
}

static struct gsk_dev *gsk_dev_find(struct gsk_net *gn, const char *name)
{
	struct gsk_dev *gd;

	lockdep_assert_held(&gn->sysfs.lock);
	list_for_each_entry(gd, &gn->sysfs.devs, list)
		if (!strcmp(gd->name, name))
			return gd;
	return NULL;
}

static int gsk_dev_add(struct gsk_net *gn, const char *name)
{
	char dir[3 * GROUP_NAME_MAX + 1];
	struct gsk_dev *gd = kzalloc(sizeof(*gd), GFP_KERNEL);
	int err;

	if (!gd)
		return -ENOMEM;
	gsk_sysfs_name(name, dir);
	strscpy(gd->name, name, sizeof(gd->name));
	gd->gn = gn;
	device_initialize(&gd->dev);
	gd->dev.class = &gsk_class;
	gd->dev.groups = *name ? gsk_group_groups : gsk_node_groups;
	dev_set_uevent_suppress(&gd->dev, true);
	err = dev_set_name(&gd->dev, "%s", *name ? dir : GSK_NODE_NAME);
	if (!err)
		err = device_add(&gd->dev);
	if (err) {
		put_device(&gd->dev);
		return err;
	}
	list_add_tail(&gd->list, &gn->sysfs.devs);
	gn->sysfs.n += !!*name;
	return 0;
}

static void gsk_dev_del(struct gsk_net *gn, struct gsk_dev *gd)
{
	list_del(&gd->list);
	gn->sysfs.n -= !!*gd->name;
	device_unregister(&gd->dev);
}

int gsk_sysfs_add(struct gsk_net *gn, const char *name)
{
	bool shown = gsk_group_is_public(gn, name);
	struct gsk_dev *gd;
	int err = 0;

	mutex_lock(&gn->sysfs.lock);
	if (!gsk_dev_find(gn, ""))
		err = gsk_dev_add(gn, "");
	gd = gsk_dev_find(gn, name);
	if (gd && !shown)
		gsk_dev_del(gn, gd);
	else if (!gd && shown && !err)
		err = gn->sysfs.n < GSK_SYSFS_MAX ? gsk_dev_add(gn, name) :
						    -ENOSPC;
	mutex_unlock(&gn->sysfs.lock);
	return err;
}

void gsk_sysfs_del(struct gsk_net *gn, const char *name)
{
	struct gsk_dev *gd;

	mutex_lock(&gn->sysfs.lock);
	gd = gsk_dev_find(gn, name);
	if (gd)
		gsk_dev_del(gn, gd);
	mutex_unlock(&gn->sysfs.lock);
}

void gsk_sysfs_net_exit(struct gsk_net *gn)
{
	struct gsk_dev *gd, *next;

	mutex_lock(&gn->sysfs.lock);
	list_for_each_entry_safe(gd, next, &gn->sysfs.devs, list)
		gsk_dev_del(gn, gd);
	mutex_unlock(&gn->sysfs.lock);
}

int gsk_sysfs_init(void)
{
	int i;

	for (i = 0; i < GPE_CNT_N; i++) {
		struct device_attribute *attr = &gsk_counters[i].attr;

		sysfs_attr_init(&attr->attr);
		attr->attr.name = gpe_counter_names[i];
		attr->attr.mode = 0444;
		attr->show = gsk_counter_show;
		gsk_counters[i].nr = i;
		gsk_counter_attrs[i] = &attr->attr;
	}
	return class_register(&gsk_class);
}

void gsk_sysfs_exit(void)
{
	class_unregister(&gsk_class);
}
