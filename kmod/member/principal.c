// SPDX-License-Identifier: GPL-2.0
/*
 * What the access rules of a node grant to a process or a container. The engine
 * combines that with the owner and mode of the group; see engine/gpe_access.h.
 */
#include <linux/bsearch.h>
#include <linux/cred.h>
#include <linux/user_namespace.h>
#include "member/principal.h"

static_assert(GPE_ROLE_READER == GROUP_ROLE_READER &&
	      GPE_ROLE_OWNER == GROUP_ROLE_OWNER);

/* On a node that lacks the rule, this admits only root. */
const struct gpe_perm gsk_managed_perm = { .mode = GPE_MODE_PRIVATE,
					   .managed = true };

/* Return the caller as a user of the node @gn, without taking references. */
struct gsk_principal gsk_principal_current(const struct gsk_net *gn,
					   struct gsk_container *container)
{
	return (struct gsk_principal){
		.cred = current_cred(),
		.container = container,
		.privileged = !container && ns_capable_noaudit(gn->net->user_ns,
							       CAP_NET_ADMIN),
	};
}

/* Return the uid by which the cluster knows @who. A container's uid 0 is not root. */
u32 gsk_principal_uid(const struct gsk_principal *who)
{
	if (who->container)
		return GPE_NOBODY;
	return from_kuid(&init_user_ns, who->cred->euid);
}

u32 gsk_principal_gid(const struct gsk_principal *who)
{
	if (who->container)
		return GPE_NOBODY;
	return from_kgid(&init_user_ns, who->cred->egid);
}

static int gsk_gid_cmp(const void *key, const void *entry)
{
	kgid_t a = KGIDT_INIT(*(const u32 *)key);
	kgid_t b = *(const kgid_t *)entry;

	if (gid_eq(a, b))
		return 0;
	return gid_lt(a, b) ? -1 : 1;
}

static bool gsk_principal_in_group(const struct gsk_principal *who, u32 gid)
{
	const struct group_info *in = who->cred->group_info;

	return gid == gsk_principal_gid(who) ||
	       bsearch(&gid, in->gid, in->ngroups, sizeof(in->gid[0]),
		       gsk_gid_cmp);
}

/* Return the role that @rule gives to @who, which is not in a container. */
static enum gpe_role gsk_rule_role(const struct gsk_rule *rule,
				   const struct gsk_principal *who)
{
	u32 uid = gsk_principal_uid(who);
	u8 role = GPE_ROLE_NONE;
	u32 i;

	if (who->privileged || uid == 0)
		return GPE_ROLE_OWNER;

	for (i = 0; i < rule->n_grants; i++) {
		const struct gsk_grant *grant = &rule->grants[i];

		if (grant->is_group ? gsk_principal_in_group(who, grant->id) :
				      grant->id == uid)
			role = max(role, grant->role);
	}
	return role;
}

/*
 * Return the role of @container for @name, which the node's @rule may reserve. A wide
 * grant, such as all locks, does not reach the names that a narrower rule reserves.
 */
static enum gpe_role gsk_container_role(const struct gsk_container *container,
					const struct gsk_rule *rule,
					const char *name)
{
	const struct gsk_rule *own = gsk_rules_match(&container->rules, name);

	if (!own)
		return GPE_ROLE_NONE;
	if (rule && gsk_rule_specificity(rule) > gsk_rule_specificity(own))
		return GPE_ROLE_NONE;
	return own->role;
}

static void gsk_cred_add_id(struct gpe_cred *cred, u32 id)
{
	if (cred->n_ids < GPE_CRED_IDS_MAX)
		cred->ids[cred->n_ids++] = id;
	else
		cred->truncated = true;
}

/* Return true if @rule makes a member of the account that owns a group with @perm. */
static bool gsk_rule_admits_owner(const struct gsk_rule *rule,
				  const struct gpe_perm *perm)
{
	u32 i;

	for (i = 0; i < rule->n_grants; i++) {
		const struct gsk_grant *grant = &rule->grants[i];
		u32 id = grant->is_group ? perm->gid : perm->uid;

		if (grant->role >= GPE_ROLE_MEMBER && grant->id == id)
			return true;
	}
	return false;
}

/*
 * List the users whose groups are entered under @rule, and not taken over. Such a
 * group predates the rule, or was created on a node that has yet to get it.
 */
static void gsk_cred_add_owners(struct gpe_cred *cred,
				const struct gsk_principal *who,
				const struct gsk_rule *rule,
				const struct gpe_perm *perm)
{
	u32 i;

	if (perm && gsk_rule_admits_owner(rule, perm))
		gsk_cred_add_id(cred, perm->uid);
	if (cred->grant >= GPE_ROLE_MEMBER && !who->container)
		gsk_cred_add_id(cred, gsk_principal_uid(who));

	for (i = 0; i < rule->n_grants; i++) {
		const struct gsk_grant *grant = &rule->grants[i];

		if (grant->role >= GPE_ROLE_MEMBER && !grant->is_group)
			gsk_cred_add_id(cred, grant->id);
	}
}

/* List the supplementary gids. Not all may fit, so that of the group comes first. */
static void gsk_cred_add_gids(struct gpe_cred *cred,
			      const struct gsk_principal *who,
			      const struct gpe_perm *perm)
{
	const struct group_info *in = who->cred->group_info;
	int i;

	if (perm && gsk_principal_in_group(who, perm->gid))
		gsk_cred_add_id(cred, perm->gid);
	for (i = 0; i < in->ngroups && !cred->truncated; i++)
		gsk_cred_add_id(cred, from_kgid(&init_user_ns, in->gid[i]));
}

/* Like gsk_principal_cred(), for a group with @perm, which is NULL if it is unknown. */
static int gsk_principal_cred_in(const struct gsk_net *gn,
				 const struct gsk_principal *who,
				 const char *name, const struct gpe_perm *perm,
				 struct gpe_cred *cred)
{
	const struct gsk_rule *rule = gsk_rules_match(&gn->rules, name);

	lockdep_assert_held(&gn->lock);
	*cred = (struct gpe_cred){ .privileged = who->privileged,
				   .reserved = rule };

	if (!rule && !who->container) {
		gsk_cred_add_gids(cred, who, perm);
		return 0;
	}

	if (who->container)
		cred->grant = gsk_container_role(who->container, rule, name);
	else
		cred->grant = gsk_rule_role(rule, who);
	if (!cred->grant)
		return -EACCES;

	if (rule)
		gsk_cred_add_owners(cred, who, rule, perm);
	return 0;
}

/**
 * gsk_principal_cred() - compute the credentials of a principal for a name
 * @gn: the node; its lock is held
 * @who: the principal
 * @name: the name of a group, which need not exist
 * @cred: receives the credentials
 *
 * Return: 0, or -EACCES if the administrator has given @who no role for @name.
 */
int gsk_principal_cred(const struct gsk_net *gn,
		       const struct gsk_principal *who, const char *name,
		       struct gpe_cred *cred)
{
	const struct gpe_perm *perm = NULL;
	struct gpe_group_info info;

	if (gn->node && !gpe_group_find(gn->node, name, &info))
		perm = &info.props.perm;
	return gsk_principal_cred_in(gn, who, name, perm, cred);
}

/* Return true if @who has the role of a member for the group @name. Under gn->lock. */
bool gsk_principal_may_join(const struct gsk_net *gn,
			    const struct gsk_principal *who, const char *name)
{
	struct gpe_group_info info;
	struct gpe_cred cred;

	if (gsk_principal_cred(gn, who, name, &cred))
		return false;
	if (gpe_group_find(gn->node, name, &info))
		return !cred.grant || cred.grant >= GPE_ROLE_MEMBER;

	return gpe_role(&info.props.perm, gsk_principal_uid(who),
			gsk_principal_gid(who), &cred) >= GPE_ROLE_MEMBER;
}

/* Return the role of @who in a group with @perm if it may inspect that, else none. */
static enum gpe_role gsk_inspector_role(const struct gsk_net *gn,
					const struct gsk_principal *who,
					const char *name,
					const struct gpe_perm *perm)
{
	u32 uid = gsk_principal_uid(who);
	u32 gid = gsk_principal_gid(who);
	struct gpe_cred cred;
	enum gpe_role role;

	if (who->privileged)
		return GPE_ROLE_OWNER;
	if (gsk_principal_cred_in(gn, who, name, perm, &cred))
		return GPE_ROLE_NONE;

	/* An attachment alone does not open the private groups of the host's users. */
	if (cred.reserved)
		return cred.grant;
	if (cred.grant && !gpe_owner_trusted(&gsk_managed_perm, perm, &cred))
		return GPE_ROLE_NONE;

	/* A client by the mode lacks read permission. */
	role = gpe_role(perm, uid, gid, &cred);
	return role == GPE_ROLE_CLIENT && !cred.grant ? GPE_ROLE_NONE : role;
}

/* Return true if @who may see the group @name, which has @perm. Under gn->lock. */
bool gsk_principal_may_inspect(const struct gsk_net *gn,
			       const struct gsk_principal *who,
			       const char *name, const struct gpe_perm *perm)
{
	return gsk_inspector_role(gn, who, name, perm) != GPE_ROLE_NONE;
}

/* Return true if @who may tap the group @name, which has @props. Under gn->lock. */
bool gsk_principal_may_tap(const struct gsk_net *gn,
			   const struct gsk_principal *who, const char *name,
			   const struct gpe_props *props)
{
	enum gpe_role role = gsk_inspector_role(gn, who, name, &props->perm);

	/* Members that serve readers decide themselves what those may see. */
	return role >= (props->readers ? GPE_ROLE_MEMBER : GPE_ROLE_READER);
}
