// SPDX-License-Identifier: GPL-2.0
/*
 * Recordings of live nodes, for the simulator to run again: debugfs,
 *
 *	/sys/kernel/debug/gsock/record	most bytes of the recording of each node
 *					made from now on; 0: none is made
 *	/sys/kernel/debug/gsock/only	number of the one namespace whose node is
 *					recorded; 0: all are
 *	/sys/kernel/debug/gsock/NET	the recording of the node of namespace NET
 *
 * A namespace's number is that of its inode: stat -L -c %i /run/netns/NAME.
 *
 * A recording takes memory as it grows, and all together take 256 MiB at most.
 * A full one ends; its last entry is complete. It holds the engine's input:
 * names of groups and headers of datagrams, but no payload.
 */
#include <linux/debugfs.h>
#include <linux/fs.h>
#include <linux/mm.h>
#include <linux/slab.h>
#include <linux/uaccess.h>
#include "member/sock.h"
#include "node/debugfs.h"
#include "gpe_capture.h"

#define GSK_CAPTURE_MIN 4096
#define GSK_CAPTURE_MAX (256UL << 20)

/**
 * struct gsk_capture - a recording; written under the node's lock
 * @size: most bytes
 * @used: bytes of whole entries; they do not change
 * @at: end of the bytes of the entry that is being written
 * @full: it has ended
 * @numbers: records that were delivered, by their address
 * @next: number of the next one
 * @dentry: its file
 * @entry: where the engine writes the beginning of an entry
 * @page: the bytes, NULL where none has been written yet
 */
struct gsk_capture {
	u32 size;
	u32 used;
	u32 at;
	bool full;
	struct xarray numbers;
	u32 next;
	struct dentry *dentry;
	u8 entry[GPE_CAPTURE_MAX];
	u8 *page[];
};

static struct dentry *gsk_capture_dir;
static unsigned long gsk_capture_bytes;
static u32 gsk_capture_only;
/* Pages of all recordings. */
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

/* ---- files ---- */

static ssize_t gsk_capture_read(struct file *file, char __user *to, size_t n,
				loff_t *pos)
{
	const struct gsk_capture *rec = file->private_data;
	/* Pairs with smp_store_release() in gsk_capture_result(). */
	u32 used = smp_load_acquire(&rec->used), in;

	if (*pos < 0 || *pos >= used)
		return 0;
	in = offset_in_page(*pos);
	n = min3(n, (size_t)(used - *pos), (size_t)(PAGE_SIZE - in));
	if (copy_to_user(to, rec->page[*pos >> PAGE_SHIFT] + in, n))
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

/**
 * gsk_capture_init() - at load
 *
 * Errors do not matter: without debugfs only recordings are missing.
 */
void gsk_capture_init(void)
{
	gsk_capture_dir = debugfs_create_dir("gsock", NULL);
	debugfs_create_file_unsafe("record", 0600, gsk_capture_dir, NULL,
				   &gsk_capture_bytes_fops);
	debugfs_create_u32("only", 0600, gsk_capture_dir, &gsk_capture_only);
	debugfs_create_u32("last_id", 0600, gsk_capture_dir, &gsk_last_id);
}

/**
 * gsk_capture_exit() - at unload, after the last node
 */
void gsk_capture_exit(void)
{
	debugfs_remove_recursive(gsk_capture_dir);
}

/* ---- bytes ---- */

static u8 *gsk_capture_page(void)
{
	u8 *page = NULL;

	if (atomic_long_inc_return(&gsk_capture_pages) <= GSK_CAPTURE_MAX >>
	    PAGE_SHIFT)
		page = (u8 *)__get_free_page(GFP_ATOMIC | __GFP_NOWARN);
	if (!page)
		atomic_long_dec(&gsk_capture_pages);
	return page;
}

/* Appends to the entry that is being written, or ends a full recording. */
static void gsk_capture_put(struct gsk_capture *rec, const void *from, u32 len)
{
	u32 n;

	for (; len && !rec->full; len -= n) {
		u32 in = offset_in_page(rec->at);
		u8 **page = &rec->page[rec->at >> PAGE_SHIFT];

		n = min_t(u32, len, PAGE_SIZE - in);
		if (n > rec->size - rec->at)
			rec->full = true;
		else if (!*page)
			*page = gsk_capture_page();
		if (rec->full || !*page) {
			rec->full = true;
			return;
		}
		memcpy(*page + in, from, n);
		from += n;
		rec->at += n;
	}
}

/* ---- beginning and end ---- */

/**
 * gsk_capture_begin() - a recording of a node that is to be made
 * @gn: its namespace
 * @made: the values that the node is made with
 *
 * Context: process.
 * Return: the recording, or NULL if none is wanted or there is no memory.
 */
struct gsk_capture *gsk_capture_begin(const struct gsk_net *gn,
				      const struct gpe_capture_args *made)
{
	unsigned long size = READ_ONCE(gsk_capture_bytes);
	u32 only = READ_ONCE(gsk_capture_only);
	struct gsk_capture *rec;

	if (!size || (only && only != gn->net->ns.inum))
		return NULL;
	rec = kvzalloc(struct_size(rec, page, DIV_ROUND_UP(size, PAGE_SIZE)),
		       GFP_KERNEL | __GFP_NOWARN);
	if (!rec)
		return NULL;
	rec->size = size;
	xa_init_flags(&rec->numbers, XA_FLAGS_LOCK_BH);
	gpe_capture_head(rec->entry, made);
	gsk_capture_put(rec, rec->entry, GPE_CAPTURE_HEAD);
	rec->used = rec->at;
	return rec;
}

/**
 * gsk_capture_create_file() - make the file by which the recording is read
 * @gn: its node, with the recording in place
 *
 * Context: process.
 */
void gsk_capture_create_file(struct gsk_net *gn)
{
	char name[16];

	if (!gn->capture || gn->capture->dentry)
		return;
	snprintf(name, sizeof(name), "%u", gn->net->ns.inum);
	gn->capture->dentry = debugfs_create_file(
		name, 0400, gsk_capture_dir, gn->capture, &gsk_capture_fops);
}

/**
 * gsk_capture_end() - remove the file, then free the recording
 * @rec: the recording, not written to any more; NULL: nothing happens
 *
 * Context: process. Waits for readers.
 */
void gsk_capture_end(struct gsk_capture *rec)
{
	u32 i;

	if (!rec)
		return;
	debugfs_remove(rec->dentry);
	xa_destroy(&rec->numbers);
	for (i = 0; i < DIV_ROUND_UP(rec->size, PAGE_SIZE) && rec->page[i]; i++) {
		free_page((unsigned long)rec->page[i]);
		atomic_long_dec(&gsk_capture_pages);
	}
	kvfree(rec);
}

/* ---- entries ---- */

/* Appends the number under which a record was delivered: it has been read. */
static void gsk_capture_read_one(struct gsk_capture *rec,
				 const struct gpe_rec *r)
{
	void *nr = xa_erase_bh(&rec->numbers, (unsigned long)r);
	__be64 be = cpu_to_be64(nr ? xa_to_value(nr) : 0);

	gsk_capture_put(rec, &be, sizeof(be));
}

/* Appends the records that were read, behind the event's fields. */
static void gsk_capture_reads(struct gsk_capture *rec,
			      const struct gpe_event *ev)
{
	const struct gpe_rec *r;
	__be32 len;
	u32 end, i;

	if (ev->type == GPE_EV_READ)
		for (i = 0; i < ev->read.n; i++)
			gsk_capture_read_one(rec, ev->read.recs[i]);
	else
		list_for_each_entry(r, ev->consumed, link)
			gsk_capture_read_one(rec, r);
	/* The entry is longer now: its length, in front, is written again. */
	end = rec->at;
	len = cpu_to_be32(end - rec->used);
	rec->at = rec->used;
	gsk_capture_put(rec, &len, sizeof(len));
	rec->at = end;
}

/**
 * gsk_capture_event() - before a step
 * @gn: the node, under its lock, with a recording
 * @now: time of the step
 * @ev: the event
 */
void gsk_capture_event(struct gsk_net *gn, u64 now, const struct gpe_event *ev)
{
	struct gsk_capture *rec = gn->capture;

	lockdep_assert_held(&gn->lock);
	if (rec->full)
		return;
	gsk_capture_put(rec, rec->entry,
			gpe_capture_event(rec->entry, now,
					  gpe_pool_need(gn->node), ev));
	if (ev->type == GPE_EV_CONSUMED || ev->type == GPE_EV_READ)
		gsk_capture_reads(rec, ev);
}

/**
 * gsk_capture_result() - after a step, before its actions are done
 * @gn: the node, under its lock, with a recording
 * @ev: the event
 */
void gsk_capture_result(struct gsk_net *gn, const struct gpe_event *ev)
{
	struct gsk_capture *rec = gn->capture;
	u8 result[GPE_CAPTURE_RESULT];
	u32 i;

	lockdep_assert_held(&gn->lock);
	if (rec->full)
		return;
	gpe_capture_result(result, ev, gn->run.out, &gsk_capture_names);
	gsk_capture_put(rec, result, sizeof(result));
	if (rec->full)
		return;
	/* Pairs with smp_load_acquire() in gsk_capture_read(). */
	smp_store_release(&rec->used, rec->at);
	for (i = 0; i < gn->run.out->n; i++) {
		const struct gpe_act *act = &gn->run.out->act[i];

		if (act->type != GPE_ACT_DELIVER &&
		    act->type != GPE_ACT_DELIVER_ONE)
			continue;
		/* Without its number the recording could not say that the
		 * record was read.
		 */
		if (xa_is_err(xa_store_bh(&rec->numbers,
					  (unsigned long)act->deliver.rec,
					  xa_mk_value(++rec->next),
					  GFP_ATOMIC | __GFP_NOWARN)))
			rec->full = true;
	}
}
