// SPDX-License-Identifier: GPL-2.0
/*
 * A ring buffer that is shared with a hostile process; see queue.h. The layout is that of
 * libqb 1 and 2. A message is a word with its length in bytes, a word with a mark, and its
 * data, padded to whole words. A semaphore of the C library counts the messages.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/futex.h>
#include <semaphore.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "base/buffer.h"
#include "host/queue.h"

#define WORD_BYTES sizeof(uint32_t)
#define QUEUE_WORDS (QUEUE_BYTES / WORD_BYTES)

/* The offsets in a message, in words. */
enum { MESSAGE_LENGTH, MESSAGE_MARK, MESSAGE_DATA };

#define MARK_COMMITTED 0xa1a1a1a1
#define MARK_CONSUMED 0xd0d0d0d0

#define load(word) __atomic_load_n(word, __ATOMIC_ACQUIRE)
#define store(word, value) __atomic_store_n(word, value, __ATOMIC_RELEASE)

union semaphore {
	sem_t sem;
	uint32_t words[sizeof(sem_t) / WORD_BYTES];
};

/* The daemon reads only @read_position of a queue that it writes, and @messages. */
struct queue_header {
	uint32_t write_position;
	uint32_t read_position;
	uint32_t n_words;
	char header_path[PATH_MAX];
	char data_path[PATH_MAX];
	int32_t n_users;
	union semaphore messages;
	int32_t flow_control;
};

static LIST_HEAD(, queue) open_queues;

size_t iovec_len(const struct iovec *iov, int n)
{
	size_t len = 0;

	for (int i = 0; i < n; i++)
		len += iov[i].iov_len;
	return len;
}

/* ---- the semaphore ---- */

/*
 * sem_post() derives the operation that it passes to futex(2) from a field of the
 * semaphore, so a client could make it block or abort. The count is therefore changed
 * directly. It is the word @index, which is also the futex, and has steps of @unit.
 */
static struct {
	union semaphore idle;
	unsigned int index;
	uint32_t unit;
} layout;

static void find_semaphore_layout(void)
{
	union semaphore one = {};

	sem_init(&layout.idle.sem, true, 0);
	sem_init(&one.sem, true, 1);
	while (one.words[layout.index] == layout.idle.words[layout.index])
		layout.index++;
	layout.unit = one.words[layout.index];
}

static uint32_t *message_count(const struct queue *queue)
{
	return &queue->header->messages.words[layout.index];
}

/* A thread registers in another word of the semaphore before it sleeps. */
static bool has_waiters(const struct queue *queue)
{
	const uint32_t *words = queue->header->messages.words;

	for (unsigned int i = 0; i < ARRAY_SIZE(layout.idle.words); i++)
		if (i != layout.index &&
		    __atomic_load_n(&words[i], __ATOMIC_SEQ_CST) !=
			    layout.idle.words[i])
			return true;
	return false;
}

void queue_wake_readers(struct queue *queue)
{
	if (has_waiters(queue))
		syscall(SYS_futex, message_count(queue), FUTEX_WAKE, INT_MAX);
}

/* ---- truncated files ---- */

static bool replace_mapping(void *mapping, size_t size, const void *fault)
{
	if ((uintptr_t)fault - (uintptr_t)mapping >= size)
		return false;

	return mmap(mapping, size, PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1,
		    0) != MAP_FAILED;
}

/* Let an access beyond the end of a file complete in private memory, and note that. */
static void on_bus_error(int number, siginfo_t *info, void *context)
{
	struct queue *queue;

	LIST_FOREACH(queue, &open_queues, link) {
		if (replace_mapping(queue->words, QUEUE_BYTES, info->si_addr) ||
		    replace_mapping(queue->header, sizeof(*queue->header),
				    info->si_addr)) {
			queue->is_truncated = true;
			return;
		}
	}

	signal(SIGBUS, SIG_DFL);
	raise(SIGBUS);
}

void queue_setup(void)
{
	struct sigaction action = {
		.sa_sigaction = on_bus_error,
		.sa_flags = SA_SIGINFO,
	};

	find_semaphore_layout();
	sigaction(SIGBUS, &action, NULL);
}

/* ---- the files ---- */

/* Create a file of @size bytes that begins with @contents, if given, and map it. */
static int create_file(const char *path, const struct ucred *owner,
		       const void *contents, size_t size, void **mapping)
{
	int fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	int err = 0;

	if (fd < 0)
		return -errno;

	if (fallocate(fd, 0, 0, size) ||
	    (contents && write(fd, contents, size) < 0) ||
	    fchown(fd, owner->uid, owner->gid)) {
		err = -errno;
	} else {
		*mapping = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED,
				fd, 0);
		if (*mapping == MAP_FAILED)
			err = -errno;
	}
	close(fd);
	return err;
}

static void name_files(struct queue_header *header, const char *path)
{
	snprintf(header->header_path, PATH_MAX, "%s-header", path);
	snprintf(header->data_path, PATH_MAX, "%s-data", path);
}

int queue_open(struct queue *queue, const char *path, const struct ucred *owner)
{
	struct queue_header initial;
	void *header, *words;
	int err;

	memset(&initial, 0, sizeof(initial));
	initial.n_words = QUEUE_WORDS;
	initial.n_users = 1;
	initial.messages = layout.idle;
	name_files(&initial, path);

	err = create_file(initial.data_path, owner, NULL, QUEUE_BYTES, &words);
	if (err)
		return err;

	err = create_file(initial.header_path, owner, &initial, sizeof(initial),
			  &header);
	if (err) {
		munmap(words, QUEUE_BYTES);
		return err;
	}

	queue->header = header;
	queue->words = words;
	LIST_INSERT_HEAD(&open_queues, queue, link);
	return 0;
}

void queue_close(struct queue *queue, const char *path)
{
	struct queue_header names;

	name_files(&names, path);
	unlink(names.header_path);
	unlink(names.data_path);
	if (!queue->header)
		return;

	/* The client's next request then fails at once. The store may raise SIGBUS. */
	store(&queue->header->n_users, 0);
	__atomic_signal_fence(__ATOMIC_SEQ_CST);

	LIST_REMOVE(queue, link);
	munmap(queue->header, sizeof(*queue->header));
	munmap(queue->words, QUEUE_BYTES);
}

/* ---- messages ---- */

/* Return the word at @offset in the next message. */
static uint32_t *word_at(const struct queue *queue, uint32_t offset)
{
	return &queue->words[(queue->position + offset) % QUEUE_WORDS];
}

/* Return the offset in the data file of the data of the next message, in bytes. */
static size_t data_offset(const struct queue *queue)
{
	return (word_at(queue, MESSAGE_DATA) - queue->words) * WORD_BYTES;
}

static size_t message_words(size_t len)
{
	return MESSAGE_DATA + howmany(len, WORD_BYTES);
}

static void skip_message(struct queue *queue, size_t len)
{
	queue->position = (queue->position + message_words(len)) % QUEUE_WORDS;
}

/* These two wrap around at the end of the file. @len is at most QUEUE_BYTES. */
static void copy_out(const struct queue *queue, size_t offset, char *to,
		     size_t len)
{
	size_t before_end = MIN(len, QUEUE_BYTES - offset);

	memcpy(to, (const char *)queue->words + offset, before_end);
	if (len > before_end)
		memcpy(to + before_end, queue->words, len - before_end);
}

static void copy_in(struct queue *queue, size_t offset, const char *from,
		    size_t len)
{
	size_t before_end = MIN(len, QUEUE_BYTES - offset);

	if (before_end)
		memcpy((char *)queue->words + offset, from, before_end);
	if (len > before_end)
		memcpy(queue->words, from + before_end, len - before_end);
}

bool queue_is_readable(const struct queue *queue)
{
	return load(message_count(queue)) >= layout.unit || queue->is_truncated;
}

ssize_t queue_read(struct queue *queue, void *to, size_t size)
{
	uint32_t mark = load(word_at(queue, MESSAGE_MARK));
	uint32_t len = load(word_at(queue, MESSAGE_LENGTH));

	if (mark != MARK_COMMITTED || len > MIN(size, QUEUE_BYTES))
		return -EBADMSG;

	copy_out(queue, data_offset(queue), to, len);
	store(word_at(queue, MESSAGE_MARK), MARK_CONSUMED);

	/* The writer takes equal positions for a full buffer unless the count is 0. */
	__atomic_fetch_sub(message_count(queue), layout.unit, __ATOMIC_SEQ_CST);
	skip_message(queue, len);
	store(&queue->header->read_position, queue->position);

	if (queue->is_truncated)
		return -EBADMSG;
	return len;
}

void queue_set_flow_control(struct queue *queue, int32_t level)
{
	store(&queue->header->flow_control, level);
}

int queue_write(struct queue *queue, const struct iovec *iov, int n)
{
	uint32_t reader = load(&queue->header->read_position);
	size_t offset = data_offset(queue), len = iovec_len(iov, n);
	uint32_t *mark = word_at(queue, MESSAGE_MARK);
	size_t used_words;

	if (reader >= QUEUE_WORDS || queue->is_truncated)
		return -EBADMSG;

	/* One word stays free, so that equal positions mean an empty buffer. */
	used_words = (queue->position + QUEUE_WORDS - reader) % QUEUE_WORDS;
	if (used_words + message_words(len) >= QUEUE_WORDS)
		return -EAGAIN;

	for (int i = 0; i < n; i++) {
		copy_in(queue, offset, iov[i].iov_base, iov[i].iov_len);
		offset = (offset + iov[i].iov_len) % QUEUE_BYTES;
	}
	store(word_at(queue, MESSAGE_LENGTH), len);
	skip_message(queue, len);

	store(&queue->header->write_position, queue->position);
	store(mark, MARK_COMMITTED);
	__atomic_fetch_add(message_count(queue), layout.unit, __ATOMIC_SEQ_CST);
	return queue->is_truncated ? -EBADMSG : 0;
}
