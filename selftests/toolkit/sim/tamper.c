// SPDX-License-Identifier: GPL-2.0
/*
 * The fuzzer's input as a list of changes to real traffic. Random bytes would rarely get
 * past a decoder's first field, let alone arrive in the state in which they matter.
 */
#include "internal.h"

/* For how long a run goes on after the last change. */
#define AFTERMATH_US (1500 * MS)
#define SAVED_LEN 256

/* After @skip buffers have passed, apply @op at @at, with @value. */
struct change {
	uint8_t skip;
	uint8_t op;
	uint8_t at;
	uint8_t value;
};

static struct {
	const struct change *next;
	size_t left;
	unsigned int passed;
	uint64_t end;
	uint8_t saved[SAVED_LEN];
	size_t saved_len;
} t;

void tamper_reset(bool enable)
{
	memset(&t, 0, sizeof(t));
	t.next = (const struct change *)sim->input;
	t.left = enable ? sim->input_len / sizeof(*t.next) : 0;
	t.end = enable && !t.left ? AFTERMATH_US : NEVER;
}

bool tamper_done(void)
{
	return sim->now_us > t.end;
}

static size_t apply(const struct change *c, uint8_t *data, size_t len,
		    size_t room)
{
	/* The high bits of @op extend the offset. */
	size_t at = len ? (c->at + (c->op >> 4 << 8)) % len : 0;
	size_t n = MIN(len - at, 1U << c->value % 4);

	switch (len ? c->op % 8 : 0) {
	case 0:
		n = MIN(room - len, c->at % 16 + 1U);
		memset(data + len, c->value, n);
		return len + n;
	case 1:
		return at;
	case 2:
		data[at] = c->value;
		break;
	case 3:
		data[at] ^= 1 << c->value % 8;
		break;
	case 4:
		data[at] += c->value & 1 ? 1 : -1;
		break;
	case 5:
		memset(data + at, c->value & 4 ? 0xff : 0, n);
		break;
	case 6:
		t.saved_len = MIN(len, SAVED_LEN);
		memcpy(t.saved, data, t.saved_len);
		break;
	case 7:
		/* Replay what case 6 has saved, out of its context. */
		len = MIN(room, t.saved_len);
		memcpy(data, t.saved, len);
		break;
	}
	return len;
}

size_t tamper(uint8_t *data, size_t len, size_t room)
{
	for (; t.left && t.passed >= t.next->skip; t.next++) {
		len = apply(t.next, data, len, room);
		t.passed = 0;
		if (!--t.left)
			t.end = sim->now_us + AFTERMATH_US;
	}
	t.passed++;
	return len;
}
