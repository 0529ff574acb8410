// SPDX-License-Identifier: GPL-2.0
/*
 * Captures of live nodes for replay in the simulator, and test hooks; built
 * only with CONFIG_GSOCK_DEBUG. The files in /sys/kernel/debug/gsock are:
 *
 *	capture_bytes	maximum size of the capture of each node created from
 *			now on; 0 disables captures
 *	capture_netns	capture only the namespace with this inode number
 *			(stat -L -c %i /run/netns/NAME); 0 captures all
 *	INODE		the capture of that namespace's node
 *	last_id		see gsk_last_id
 *	direct_max	see gsk_direct_max
 *
 * A capture holds the engine's input, including group names and packet headers,
 * but no payload. Pages are allocated on demand, up to 256 MiB for all
 * captures. A full capture ends with its last complete entry.
 *
 * The engine is deterministic, so its input suffices to repeat a run. An entry
 * is one event with its result. Pointers mean nothing in a replay, so a group
 * (the engine's host) appears as its name, a socket (cookie) as its port, and a
 * delivered message or event (record) as a serial number.
 */
#include <linux/debugfs.h>
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/slab.h>
#include <linux/uaccess.h>
#include "member/sock.h"
#include "node/alloc.h"
#include "node/debugfs.h"
#include "gpe_capture.h"

#define GSK_CAPTURE_MIN 4096
#define GSK_CAPTURE_MAX (256UL << 20)

/**
 * struct gsk_capture - the capture of one node; written under gn->lock
 * @size: maximum size in bytes
 * @used: length of the complete entries, which never change
 * @pos: write position, within the current entry
 * @full: the capture has ended
 * @rec_ids: serial numbers of delivered records, indexed by address
 * @last_rec_id: the serial number that was assigned last
 * @dentry: the debugfs file
 * @entry: scratch space in which the engine serialises an event
 * @page: the data; NULL where nothing has been written yet
 */
struct gsk_capture {
	u32 size;
	u32 used;
	u32 pos;
	bool full;
	struct xarray rec_ids;
	u32 last_rec_id;
	struct dentry *dentry;
	u8 entry[GPE_CAPTURE_MAX];
	u8 *page[];
};

static struct dentry *gsk_debugfs_dir;
static unsigned long gsk_capture_bytes;
static u32 gsk_capture_netns;
static atomic_long_t gsk_capture_pages;

static const char *gsk_capture_host(const void *host)
{
	return ((const struct gsk_group *)host)->name;
}

static u32 gsk_capture_cookie(const void *cookie)
{
	return ((const struct gsk_sock *)cookie)->port;
}

static const struct gpe_capture_names gsk_capture_names = {
	.host = gsk_capture_host,
	.cookie = gsk_capture_cookie,
};

static ssize_t gsk_capture_read(struct file *file, char __user *to, size_t n,
				loff_t *pos)
{
	const struct gsk_capture *cap = file->private_data;
	/* Pairs with smp_store_release() in gsk_capture_result(). */
	u32 used = smp_load_acquire(&cap->used);
	u32 off;

	if (*pos < 0 || *pos >= used)
		return 0;

	/* Each call reads from one page. */
	off = offset_in_page(*pos);
	n = min3(n, (size_t)(used - *pos), (size_t)(PAGE_SIZE - off));
	if (copy_to_user(to, cap->page[*pos >> PAGE_SHIFT] + off, n))
		return -EFAULT;

	*pos += n;
	return n;
}

static const struct file_operations gsk_capture_fops = {
	.owner = THIS_MODULE,
	.open = simple_open,
	.read = gsk_capture_read,
	.llseek = default_llseek,
};

static int gsk_capture_get_bytes(void *data, u64 *val)
{
	*val = READ_ONCE(gsk_capture_bytes);
	return 0;
}

static int gsk_capture_set_bytes(void *data, u64 val)
{
	if (val && (val < GSK_CAPTURE_MIN || val > GSK_CAPTURE_MAX))
		return -ERANGE;
	WRITE_ONCE(gsk_capture_bytes, val);
	return 0;
}

DEFINE_DEBUGFS_ATTRIBUTE(gsk_capture_bytes_fops, gsk_capture_get_bytes,
			 gsk_capture_set_bytes, "%llu\n");

/* Create the debugfs files. Errors are ignored, as the module works without them. */
void gsk_debugfs_init(void)
{
	gsk_debugfs_dir = debugfs_create_dir("gsock", NULL);
	debugfs_create_file_unsafe("capture_bytes", 0600, gsk_debugfs_dir, NULL,
				   &gsk_capture_bytes_fops);
	debugfs_create_u32("capture_netns", 0600, gsk_debugfs_dir,
			   &gsk_capture_netns);
	debugfs_create_u32("last_id", 0600, gsk_debugfs_dir, &gsk_last_id);
	debugfs_create_u32("direct_max", 0600, gsk_debugfs_dir,
			   &gsk_direct_max);
}

void gsk_debugfs_exit(void)
{
	debugfs_remove_recursive(gsk_debugfs_dir);
}

/* Allocate a page within the limit for all captures, or return NULL. */
static u8 *gsk_capture_page(void)
{
	long limit = GSK_CAPTURE_MAX >> PAGE_SHIFT;
	u8 *page = NULL;

	if (atomic_long_inc_return(&gsk_capture_pages) <= limit)
		page = (u8 *)__get_free_page(GFP_ATOMIC | __GFP_NOWARN);
	if (!page)
		atomic_long_dec(&gsk_capture_pages);
	return page;
}

/* Write @len bytes at @cap->pos. End the capture if they do not fit. */
static void gsk_capture_put(struct gsk_capture *cap, const void *from, u32 len)
{
	while (len && !cap->full) {
		u8 **page = &cap->page[cap->pos >> PAGE_SHIFT];
		u32 off = offset_in_page(cap->pos);
		u32 n = min_t(u32, len, PAGE_SIZE - off);

		if (n > cap->size - cap->pos) {
			cap->full = true;
			return;
		}

		if (!*page)
			*page = gsk_capture_page();
		if (!*page) {
			cap->full = true;
			return;
		}

		memcpy(*page + off, from, n);
		from += n;
		len -= n;
		cap->pos += n;
	}
}

/* Start the capture of a node created with @args. Return NULL if disabled or on error. */
struct gsk_capture *gsk_capture_begin(const struct gsk_net *gn,
				      const struct gpe_capture_args *args)
{
	unsigned long size = READ_ONCE(gsk_capture_bytes);
	u32 netns = READ_ONCE(gsk_capture_netns);
	struct gsk_capture *cap;

	if (!size || (netns && netns != gn->net->ns.inum))
		return NULL;

	cap = kvzalloc(struct_size(cap, page, DIV_ROUND_UP(size, PAGE_SIZE)),
		       GFP_KERNEL | __GFP_NOWARN);
	if (!cap)
		return NULL;
	cap->size = size;
	xa_init_flags(&cap->rec_ids, XA_FLAGS_LOCK_BH);

	gpe_capture_head(cap->entry, args);
	gsk_capture_put(cap, cap->entry, GPE_CAPTURE_HEAD);
	cap->used = cap->pos;
	return cap;
}

void gsk_capture_create_file(struct gsk_net *gn)
{
	char name[16];

	if (!gn->capture)
		return;

	snprintf(name, sizeof(name), "%u", gn->net->ns.inum);
	gn->capture->dentry = debugfs_create_file(
		name, 0400, gsk_debugfs_dir, gn->capture, &gsk_capture_fops);
}

/* Remove the file of @cap, wait for its readers, and free @cap, which may be NULL. */
void gsk_capture_end(struct gsk_capture *cap)
{
	u32 i;

	if (!cap)
		return;

	debugfs_remove(cap->dentry);
	xa_destroy(&cap->rec_ids);

	/* Pages are allocated in order, so the first missing one is the end. */
	for (i = 0; i < DIV_ROUND_UP(cap->size, PAGE_SIZE); i++) {
		if (!cap->page[i])
			break;
		free_page((unsigned long)cap->page[i]);
		atomic_long_dec(&gsk_capture_pages);
	}
	kvfree(cap);
}

/* Append the serial number of a consumed record, and forget the record. */
static void gsk_capture_put_rec(struct gsk_capture *cap,
				const struct gpe_rec *r)
{
	void *nr = xa_erase_bh(&cap->rec_ids, (unsigned long)r);
	__be64 be = cpu_to_be64(nr ? xa_to_value(nr) : 0);

	gsk_capture_put(cap, &be, sizeof(be));
}

/* Append the records of a GPE_EV_READ or GPE_EV_CONSUMED to its entry. */
static void gsk_capture_put_recs(struct gsk_capture *cap,
				 const struct gpe_event *ev)
{
	const struct gpe_rec *r;
	__be32 len;
	u32 end, i;

	if (ev->type == GPE_EV_READ)
		for (i = 0; i < ev->read.n; i++)
			gsk_capture_put_rec(cap, ev->read.recs[i]);
	else
		list_for_each_entry(r, ev->consumed, link)
			gsk_capture_put_rec(cap, r);

	/* Update the length field at the start of the entry. */
	end = cap->pos;
	len = cpu_to_be32(end - cap->used);
	cap->pos = cap->used;
	gsk_capture_put(cap, &len, sizeof(len));
	cap->pos = end;
}

/* Append @ev to the capture, before the engine processes the event. */
void gsk_capture_event(struct gsk_net *gn, u64 now, const struct gpe_event *ev)
{
	struct gsk_capture *cap = gn->capture;
	u32 len;

	lockdep_assert_held(&gn->lock);
	if (cap->full)
		return;

	len = gpe_capture_event(cap->entry, now, gpe_pool_need(gn->node), ev);
	gsk_capture_put(cap, cap->entry, len);
	if (ev->type == GPE_EV_CONSUMED || ev->type == GPE_EV_READ)
		gsk_capture_put_recs(cap, ev);
}

/* Give a serial number to each record that @out delivers. */
static void gsk_capture_number_recs(struct gsk_capture *cap,
				    const struct gpe_out *out)
{
	u32 i;

	for (i = 0; i < out->n; i++) {
		const struct gpe_act *act = &out->act[i];
		void *old;

		if (act->type != GPE_ACT_DELIVER &&
		    act->type != GPE_ACT_DELIVER_ONE)
			continue;

		/* Without its number, the record's consumption cannot be captured. */
		old = xa_store_bh(&cap->rec_ids,
				  (unsigned long)act->deliver.rec,
				  xa_mk_value(++cap->last_rec_id),
				  GFP_ATOMIC | __GFP_NOWARN);
		if (xa_is_err(old))
			cap->full = true;
	}
}

/* Capture the result of a step, before its actions are executed. */
void gsk_capture_result(struct gsk_net *gn, const struct gpe_event *ev)
{
	struct gsk_capture *cap = gn->capture;
	u8 result[GPE_CAPTURE_RESULT];

	lockdep_assert_held(&gn->lock);
	if (cap->full)
		return;

	gpe_capture_result(result, ev, gn->run.out, &gsk_capture_names);
	gsk_capture_put(cap, result, sizeof(result));
	if (cap->full)
		return;

	/* The entry is complete. Pairs with smp_load_acquire() in gsk_capture_read(). */
	smp_store_release(&cap->used, cap->pos);
	gsk_capture_number_recs(cap, gn->run.out);
}
