/* SPDX-License-Identifier: GPL-2.0 OR BSD-2-Clause */
/*
 * Access control. A process has a role in a group, from one of two sources:
 *
 * - An access grant. The administrator of the process's node has given it the role, by
 *   an access rule or by attaching its container. All nodes are trusted, so only
 *   the role travels, and account numbers need not agree between hosts.
 * - The owner, the Unix group and the mode of the group, as for a file.
 *
 * The coordinator node checks access when it writes the join to the directory
 * log. At that point the group exists or is created by this join, so the check
 * cannot race. Only the member's node knows the supplementary groups, so the
 * request carries them. After any later change, each node checks its own sockets
 * again. See "Access rules" in kmod/docs/security.rst.
 */
#ifndef GPE_ACCESS_H
#define GPE_ACCESS_H

#include "gpe_env.h"

/* Each role includes the lower ones. The values equal GROUP_ROLE_*. */
enum gpe_role {
	GPE_ROLE_NONE,
	GPE_ROLE_READER, /* may connect if gpe_props.readers is set */
	GPE_ROLE_CLIENT, /* may connect */
	GPE_ROLE_MEMBER, /* may join */
	GPE_ROLE_OWNER, /* may evict */
};

/* The bits of a mode for one class of users. */
#define GPE_MAY_READ 4
#define GPE_MAY_WRITE 2
/* Valid mode bits: read and write for owner, group and others. */
#define GPE_MODES 0666
/* The default mode, and the widest one that a managed group starts with. */
#define GPE_MODE_PRIVATE 0600

/* Attributes that a permission change sets. */
#define GPE_PERM_UID 1
#define GPE_PERM_GID 2
#define GPE_PERM_MODE 4
#define GPE_PERM_ALL 7
/* Changes no attribute, but evicts a member or client, which the owner may do. */
#define GPE_PERM_EVICT 8
/* Sets gpe_perm.managed, and gpe_perm.closing if the request has that. */
#define GPE_PERM_MANAGE 16

/* Uid and gid of an unknown process, or of one in an attached container. */
#define GPE_NOBODY U32_MAX

/* Entries of gpe_cred.ids that fit into a request. */
#define GPE_CRED_IDS_MAX 8

/**
 * struct gpe_cred - credentials of a process, besides its uid and gid
 * @privileged: has the role of the owner in every group
 * @reserved: an access rule of the process's node reserves the name. Implies @grant
 * @grant: the granted role, which replaces the mode; or GPE_ROLE_NONE
 * @truncated: the process has more supplementary groups than fit into @ids
 * @n_ids: entries in @ids
 * @trusted_uid: without @grant, a further user whose group the process may enter
 * @ids: without @grant, the supplementary gids; if @truncated, the gid that decides
 *	the check must come first. With @grant, the uids whose groups the process
 *	may enter, since the rule makes them members
 *
 * All ids are those of the initial user namespace.
 */
struct gpe_cred {
	bool privileged;
	bool reserved;
	u8 grant;
	bool truncated;
	u8 n_ids;
	u32 trusted_uid;
	u32 ids[GPE_CRED_IDS_MAX];
};

/* Owner and mode of a group. The ids are of the initial user namespace. */
struct gpe_perm {
	u32 uid;
	u32 gid;
	u16 mode;
	bool assigned; /* @uid was changed, which takes privilege */
	bool managed; /* a member with an access grant has created or adopted the group */
	bool closing; /* its name is being taken, so nobody has a role in it */
};

/* Who may fill how many eighths of a table, so that some of it remains for the others. */
enum gpe_share {
	GPE_SHARE_LOW = 6,
	GPE_SHARE_HIGH = 7,
	GPE_SHARE_ALL = 8,
};

/* Return how many of the @size entries of a table @share may use. */
static inline u32 gpe_share_of(u32 size, enum gpe_share share)
{
	return size - size / GPE_SHARE_ALL * (GPE_SHARE_ALL - share);
}

/* Return the share of a process in the tables of a node or of the cluster. */
enum gpe_share gpe_cred_share(u32 uid, const struct gpe_cred *cred);

/*
 * Return true if the process with @uid and @cred may change the attributes in
 * @mask from @cur to @to. As with files, the owner may change the mode, and may
 * change the gid to one of the owner's supplementary groups.
 */
bool gpe_may_change(const struct gpe_perm *cur, const struct gpe_perm *to,
		    u8 mask, u32 uid, const struct gpe_cred *cred);

/*
 * Return the GPE_MAY_* bits of the mode that apply to a process other than the
 * owner. If its group list is truncated and has no match, return what both "group"
 * and "others" may do.
 */
u8 gpe_may(const struct gpe_perm *perm, u32 gid, const struct gpe_cred *cred);

/* Return the role of a process in a group with @perm. */
enum gpe_role gpe_role(const struct gpe_perm *perm, u32 uid, u32 gid,
		       const struct gpe_cred *cred);

/*
 * Return true if a process accepts the owner of a group with @cur. @own is what the
 * group would have if the process created it. Any user can create a group of any
 * free name, and must not get another's messages or state that way.
 */
bool gpe_owner_trusted(const struct gpe_perm *own, const struct gpe_perm *cur,
		       const struct gpe_cred *cred);

#endif /* GPE_ACCESS_H */
