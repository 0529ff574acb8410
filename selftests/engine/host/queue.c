// SPDX-License-Identifier: GPL-2.0
/* The event queue, a binary heap. */
#include "queue.h"

static bool before(const struct host_event *a, const struct host_event *b)
{
	/* Branch-free, because the result is unpredictable. */
	return a->at < b->at + (a->order < b->order);
}

void host_queue_add(struct host_queue *q, struct host_event ev)
{
	u32 i = q->n++;

	if (q->n > q->size) {
		q->size = q->size ? 2 * q->size : 1024;
		q->heap = realloc(q->heap, q->size * sizeof(*q->heap));
		GPE_ASSERT(q->heap);
	}
	ev.order = (q->by_node ? (u64)ev.node << 48 : 0) | q->added++;
	for (; i && before(&ev, &q->heap[(i - 1) / 2]); i = (i - 1) / 2)
		q->heap[i] = q->heap[(i - 1) / 2];
	q->heap[i] = ev;
}

struct host_event host_queue_pop(struct host_queue *q)
{
	struct host_event *heap = q->heap, top = heap[0], last = heap[--q->n];
	u32 i = 0, child;

	while ((child = 2 * i + 1) < q->n) {
		if (child + 1 < q->n)
			child += before(&heap[child + 1], &heap[child]);
		if (!before(&heap[child], &last))
			break;
		heap[i] = heap[child];
		i = child;
	}
	heap[i] = last;
	return top;
}

void host_queue_free(struct host_queue *q)
{
	while (q->n--)
		if (q->heap[q->n].buf)
			gpe_buf_put(q->heap[q->n].buf);
	free(q->heap);
	memset(q, 0, sizeof(*q));
}
