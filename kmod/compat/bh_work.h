/* SPDX-License-Identifier: GPL-2.0 */
/*
 * Work that runs in HI_SOFTIRQ: an item of the high-priority BH workqueue, or a
 * tasklet in kernels before 6.9. See compat.h.
 */
#ifndef GSK_COMPAT_BH_WORK_H
#define GSK_COMPAT_BH_WORK_H

#ifdef GSK_HAVE_BH_WORKQUEUE

#include <linux/workqueue.h>

#define gsk_bh_work work_struct
#define gsk_bh_work_init(work, fn) INIT_WORK(work, fn)
#define gsk_bh_work_queue(work) queue_work(system_bh_highpri_wq, work)
#define gsk_bh_work_cancel_sync(work) cancel_work_sync(work)

#else

#include <linux/interrupt.h>

#define gsk_bh_work tasklet_struct
#define gsk_bh_work_init(work, fn) tasklet_setup(work, fn)
#define gsk_bh_work_queue(work) tasklet_hi_schedule(work)
#define gsk_bh_work_cancel_sync(work) tasklet_kill(work)

#endif

#endif /* GSK_COMPAT_BH_WORK_H */
