// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The rows of a damaged database; see reader.h, and "B-tree Pages", "Pointer Map" and
 * "Record Format" in SQLite's "Database File Format". Every byte is hostile.
 *
 * A table with rowids has its rows in the leaves. A table without is stored as an index,
 * which has rows in its interior pages too. The children of a damaged interior page are
 * found in the pointer map, which has the parent of each page.
 */
#include <sys/param.h>
#include "db/reader.h"

#define USABLE_BYTES (DB_PAGE_BYTES - DB_CHECKSUM_BYTES)

/* A step ends when it has produced so many bytes, or read so many pages. */
#define STEP_BYTES (256 << 10)
#define STEP_PAGES 1024

/* The first byte of a b-tree page. */
enum {
	INDEX_INTERIOR = 2,
	TABLE_INTERIOR = 5,
	INDEX_LEAF = 10,
	TABLE_LEAF = 13,
};

#define LEAF_HEADER_BYTES 8
#define INTERIOR_HEADER_BYTES 12
#define HEADER_CELLS 3
#define HEADER_RIGHT_CHILD 8

/* Bounds for the part of a record that is in its cell. The rest is in overflow pages. */
#define TABLE_LOCAL_MAX (USABLE_BYTES - 35)
#define INDEX_LOCAL_MAX ((USABLE_BYTES - 12) * 64 / 255 - 23)
#define LOCAL_MIN ((USABLE_BYTES - 12) * 32 / 255 - 23)
#define OVERFLOW_BYTES (USABLE_BYTES - 4)

/* A page of the pointer map describes the pages that follow it. */
#define MAP_FIRST_PAGE 2
#define MAP_ENTRIES (USABLE_BYTES / 5)
#define MAP_BTREE_CHILD 5
#define CHILDREN_MAX (USABLE_BYTES / 7)

/* The serial types of a record. */
enum {
	SERIAL_NULL = 0,
	SERIAL_INT64 = 6,
	SERIAL_FLOAT = 7,
	SERIAL_ZERO = 8,
	SERIAL_ONE = 9,
	SERIAL_BLOB = 12,
};

/**
 * struct node - a page on the path from the root
 * @page: its bytes
 * @number: its number
 * @bounds: the rowids that its parent allows it
 * @suspect: it, or the pointer that led to it, is damaged
 * @interior: its header says that it has children
 * @cells: the number of its cells; 0 if the header is invalid
 * @orphans: the entries of @orphan; if not 0, they replace the page's own pointers
 * @orphan: its children according to the pointer map
 */
struct node {
	uint8_t page[DB_PAGE_BYTES];
	uint32_t number;
	struct db_range bounds;
	bool suspect;
	bool interior;
	unsigned int cells;
	unsigned int orphans;
	uint32_t orphan[CHILDREN_MAX];
};

/**
 * struct walk - one step of a pass
 * @reader: the database
 * @scan: the pass
 * @rows: the output
 * @limit: the length of @rows at which the step ends
 * @reads: the pages read in this step
 * @progress: the step has advanced, and so may end
 * @scratch: for an overflow page or a page of the pointer map
 * @node: the path from the root
 */
struct walk {
	struct db_reader *reader;
	struct db_scan *scan;
	struct wbuf *rows;
	size_t limit;
	unsigned int reads;
	bool progress;
	uint8_t scratch[DB_PAGE_BYTES];
	struct node node[DB_DEPTH_MAX];
};

static uint64_t get_varint(struct rbuf *b)
{
	uint64_t value = 0, byte;
	int i;

	for (i = 0; i < 8; i++) {
		byte = get_num(b, 1);
		value = value << 7 | (byte & 0x7f);
		if (!(byte & 0x80))
			return value;
	}
	return value << 8 | get_num(b, 1);
}

/* Return the usable bytes of @page from @offset on. */
static struct rbuf page_from(const uint8_t *page, size_t offset)
{
	struct rbuf b = rbuf_of(page, USABLE_BYTES);

	get_bytes(&b, offset);
	return b;
}

static uint32_t page_num(const uint8_t *page, size_t offset, size_t width)
{
	struct rbuf b = page_from(page, offset);

	return get_num(&b, width);
}

static struct db_range intersect(struct db_range a, struct db_range b)
{
	return (struct db_range){ MAX(a.first, b.first), MIN(a.last, b.last) };
}

static bool contains(struct db_range range, int64_t rowid)
{
	return rowid >= range.first && rowid <= range.last;
}

void db_range_cover(struct db_range *range, struct db_range other)
{
	if (db_range_is_empty(other))
		return;
	range->first = MIN(range->first, other.first);
	range->last = MAX(range->last, other.last);
}

static void note_loss(struct walk *w, struct db_range range)
{
	db_range_cover(&w->scan->lost, intersect(range, w->scan->wanted));
}

static bool page_exists(const struct walk *w, uint32_t number)
{
	return number > 1 && number <= db_reader_pages(w->reader);
}

static bool read_page(struct walk *w, uint32_t number, uint8_t *page)
{
	w->reads++;
	return db_reader_page(w->reader, number, page);
}

/* ---- pages ---- */

/* Find the children of @n in the pointer map. */
static void find_orphans(struct walk *w, struct node *n)
{
	uint64_t map, pages = db_reader_pages(w->reader);
	unsigned int i;

	for (map = MAP_FIRST_PAGE; map <= pages; map += MAP_ENTRIES + 1) {
		struct rbuf entries = page_from(w->scratch, 0);

		/* Damage is unlikely to forge an entry, so a bad page will do. */
		read_page(w, map, w->scratch);
		for (i = 1; i <= MAP_ENTRIES && map + i <= pages; i++) {
			unsigned int type = get_num(&entries, 1);
			uint32_t parent = get_num(&entries, 4);

			if (type == MAP_BTREE_CHILD && parent == n->number &&
			    n->orphans < CHILDREN_MAX)
				n->orphan[n->orphans++] = map + i;
		}
	}
}

static size_t header_bytes(const struct node *n)
{
	return n->interior ? INTERIOR_HEADER_BYTES : LEAF_HEADER_BYTES;
}

/* Read the page of @n, whose number, bounds and suspicion are set. */
static void load_node(struct walk *w, struct node *n)
{
	bool is_index = w->scan->without_rowid;
	bool intact = read_page(w, n->number, n->page);
	bool leaf = n->page[0] == (is_index ? INDEX_LEAF : TABLE_LEAF);

	n->interior = n->page[0] ==
		      (is_index ? INDEX_INTERIOR : TABLE_INTERIOR);
	n->cells = page_num(n->page, HEADER_CELLS, 2);
	n->cells = MIN(n->cells, (USABLE_BYTES - header_bytes(n)) / 2);
	n->orphans = 0;
	if (intact && (leaf || n->interior))
		return;

	/* An intact page of the wrong kind belongs to another table. */
	if (intact)
		n->cells = 0;
	n->suspect = true;
	note_loss(w, n->bounds);
	find_orphans(w, n);
}

static struct rbuf cell_of(const struct node *n, unsigned int i)
{
	return page_from(n->page,
			 page_num(n->page, header_bytes(n) + 2 * i, 2));
}

/* Return the highest rowid of the child @i of an interior page. */
static int64_t divider(const struct node *n, unsigned int i)
{
	struct rbuf cell = cell_of(n, i);

	get_num(&cell, 4);
	return get_varint(&cell);
}

/* Set the number, bounds and suspicion of the child @i of @n. Return false if it has none. */
static bool find_child(const struct walk *w, const struct node *n,
		       unsigned int i, struct node *child)
{
	struct rbuf cell;

	child->bounds = n->bounds;
	if (n->orphans) {
		child->number = i < n->orphans ? n->orphan[i] : 0;
		child->suspect = false;
		return i < n->orphans;
	}
	if (!n->interior || i > n->cells)
		return false;

	cell = i < n->cells ? cell_of(n, i) :
			      page_from(n->page, HEADER_RIGHT_CHILD);
	child->number = get_num(&cell, 4);
	child->suspect = n->suspect;
	if (n->suspect || w->scan->without_rowid)
		return true;

	if (i > 0 && divider(n, i - 1) < INT64_MAX)
		child->bounds.first = divider(n, i - 1) + 1;
	if (i < n->cells)
		child->bounds.last = divider(n, i);
	return true;
}

/* ---- rows ---- */

static size_t local_bytes(const struct walk *w, size_t len)
{
	size_t max = w->scan->without_rowid ? INDEX_LOCAL_MAX : TABLE_LOCAL_MAX;
	size_t local;

	if (len <= max)
		return len;
	local = LOCAL_MIN + (len - LOCAL_MIN) % OVERFLOW_BYTES;
	return local <= max ? local : LOCAL_MIN;
}

/* Append @len bytes from the overflow pages that begin at @next. Return false if they end. */
static bool put_overflow(struct walk *w, uint32_t next, size_t len,
			 bool *suspect)
{
	while (len) {
		size_t part = MIN(len, OVERFLOW_BYTES);

		if (!page_exists(w, next))
			return false;
		if (!read_page(w, next, w->scratch))
			*suspect = true;

		put_bytes(w->rows, w->scratch + 4, part);
		next = page_num(w->scratch, 0, 4);
		len -= part;
	}
	return true;
}

/* Append the row in cell @i of @n as rowid:8 record:blob suspect:1, if it is wanted. */
static void put_row(struct walk *w, const struct node *n, unsigned int i)
{
	struct rbuf cell = cell_of(n, i), local;
	size_t start = w->rows->len;
	bool suspect = n->suspect;
	int64_t rowid = 0;
	uint64_t len;

	if (n->interior)
		get_num(&cell, 4);
	len = get_varint(&cell);
	if (!w->scan->without_rowid)
		rowid = get_varint(&cell);
	local = get_bytes(&cell, local_bytes(w, len));

	/* A row beyond the bounds shows that this page or its parent is out of date. */
	if (cell.failed || len > DB_RECORD_MAX || !contains(n->bounds, rowid)) {
		note_loss(w, n->bounds);
		return;
	}
	if (!contains(w->scan->wanted, rowid))
		return;

	put_num(w->rows, rowid, 8);
	put_num(w->rows, len, 4);
	put_bytes(w->rows, local.data, local.len);
	if (put_overflow(w, get_num(&cell, 4), len - local.len, &suspect)) {
		put_num(w->rows, suspect, 1);
	} else {
		w->rows->len = start;
		suspect = true;
	}

	if (suspect)
		note_loss(w, (struct db_range){ rowid, rowid });
}

/* ---- the pass ---- */

static bool step_is_over(const struct walk *w)
{
	return w->progress && (w->rows->len >= w->limit ||
			       w->reads >= STEP_PAGES || w->rows->failed);
}

/* Return whether the child at @depth can be a page of this tree that was not read yet. */
static bool child_is_plausible(const struct walk *w, int depth)
{
	uint32_t number = w->node[depth].number;
	int i;

	for (i = 0; i < depth; i++)
		if (w->node[i].number == number)
			return false;

	/* In a tree, no page is visited twice. */
	return page_exists(w, number) &&
	       w->scan->visited / 2 <= db_reader_pages(w->reader);
}

static bool walk_node(struct walk *w, int depth);

/* Walk the child @i of the node at @depth. Return false if the step has ended in it. */
static bool walk_child(struct walk *w, int depth, unsigned int i)
{
	struct node *child;

	if (depth + 1 == DB_DEPTH_MAX)
		return true;

	child = &w->node[depth + 1];
	if (!find_child(w, &w->node[depth], i, child) ||
	    db_range_is_empty(intersect(child->bounds, w->scan->wanted)))
		return true;

	if (!child_is_plausible(w, depth + 1)) {
		note_loss(w, child->bounds);
		return true;
	}
	return walk_node(w, depth + 1);
}

/*
 * Walk the node at @depth from its entry in the path, where 2 * i stands for child i, and
 * 2 * i + 1 for the row in cell i. Return false if the step has ended in it.
 */
static bool walk_node(struct walk *w, int depth)
{
	uint16_t *next = &w->scan->path[depth];
	struct node *n = &w->node[depth];
	unsigned int end;
	bool has_rows;

	load_node(w, n);
	has_rows = w->scan->without_rowid || !(n->interior || n->orphans);
	end = 2 * MAX(n->cells, n->orphans) + 1;

	for (; *next < end; (*next)++) {
		unsigned int i = *next / 2;

		if (step_is_over(w))
			return false;

		if (*next % 2 == 0) {
			if (!walk_child(w, depth, i))
				return false;
		} else if (has_rows && i < n->cells) {
			put_row(w, n, i);
		}
		w->progress = true;
	}

	*next = 0;
	w->scan->visited++;
	return true;
}

void db_scan_start(struct db_scan *scan, uint32_t root, bool without_rowid,
		   struct db_range wanted)
{
	*scan = (struct db_scan){
		.root = root,
		.without_rowid = without_rowid,
		.wanted = wanted,
		.lost = DB_NO_ROWS,
	};
}

void db_scan_step(struct db_reader *reader, struct db_scan *scan,
		  struct wbuf *rows)
{
	struct walk *w = malloc(sizeof(*w));

	if (!w) {
		rows->failed = true;
		return;
	}

	w->reader = reader;
	w->scan = scan;
	w->rows = rows;
	w->limit = rows->len + STEP_BYTES;
	w->reads = 0;
	w->progress = false;

	w->node[0].number = scan->root;
	w->node[0].bounds = DB_ALL_ROWS;
	w->node[0].suspect = false;
	scan->done = walk_node(w, 0);
	free(w);
}

void db_scan_put(struct wbuf *b, const struct db_scan *scan)
{
	int i;

	put_num(b, scan->root, 4);
	put_num(b, scan->without_rowid, 1);
	put_num(b, scan->wanted.first, 8);
	put_num(b, scan->wanted.last, 8);
	put_num(b, scan->lost.first, 8);
	put_num(b, scan->lost.last, 8);
	put_num(b, scan->done, 1);
	put_num(b, scan->visited, 4);
	for (i = 0; i < DB_DEPTH_MAX; i++)
		put_num(b, scan->path[i], 2);
}

void db_scan_get(struct rbuf *b, struct db_scan *scan)
{
	int i;

	scan->root = get_num(b, 4);
	scan->without_rowid = get_num(b, 1);
	scan->wanted.first = get_num(b, 8);
	scan->wanted.last = get_num(b, 8);
	scan->lost.first = get_num(b, 8);
	scan->lost.last = get_num(b, 8);
	scan->done = get_num(b, 1);
	scan->visited = get_num(b, 4);
	for (i = 0; i < DB_DEPTH_MAX; i++)
		scan->path[i] = get_num(b, 2);
}

/* ---- records ---- */

static int64_t get_signed(struct rbuf *b, size_t width)
{
	uint64_t sign = UINT64_C(1) << (8 * width - 1);

	return (get_num(b, width) ^ sign) - sign;
}

/* Take a value of the serial type @serial from the @body of a record. */
static struct db_value get_value(struct rbuf *body, uint64_t serial)
{
	static const uint8_t width[SERIAL_INT64 + 1] = { 0, 1, 2, 3, 4, 6, 8 };
	struct db_value v = { .type = SQLITE_INTEGER,
			      .bytes = rbuf_of(NULL, 0) };

	if (serial == SERIAL_NULL) {
		v.type = SQLITE_NULL;
	} else if (serial <= SERIAL_INT64) {
		v.num = get_signed(body, width[serial]);
	} else if (serial == SERIAL_FLOAT) {
		v.type = SQLITE_FLOAT;
		v.num = get_num(body, 8);
		memcpy(&v.real, &v.num, sizeof(v.real));
	} else if (serial <= SERIAL_ONE) {
		v.num = serial - SERIAL_ZERO;
	} else if (serial < SERIAL_BLOB) {
		body->failed = true;
	} else {
		v.type = serial % 2 ? SQLITE_TEXT : SQLITE_BLOB;
		v.bytes = get_bytes(body, (serial - SERIAL_BLOB) / 2);
	}
	return v;
}

static void decode_record(struct db_row *row)
{
	struct rbuf header = row->record, body = row->record;
	uint64_t header_len = get_varint(&header);

	/* The length of the header includes its own bytes. */
	header = get_bytes(&body, header_len);
	get_varint(&header);

	row->columns = 0;
	while (header.len && !header.failed && row->columns < DB_COLUMNS_MAX)
		row->value[row->columns++] =
			get_value(&body, get_varint(&header));

	if (!rbuf_done(&header) || !rbuf_done(&body))
		row->columns = 0;
}

bool db_row_get(struct rbuf *rows, struct db_row *row)
{
	row->rowid = get_num(rows, 8);
	row->record = get_blob(rows);
	row->suspect = get_num(rows, 1);
	if (rows->failed)
		return false;

	decode_record(row);
	return true;
}

bool db_scan_next(struct db_reader *reader, struct db_scan *scan,
		  struct db_rows *rows, struct db_row *row)
{
	while (!rows->unread.len || !db_row_get(&rows->unread, row)) {
		if (scan->done || rows->batch.failed)
			return false;

		rows->batch.len = 0;
		db_scan_step(reader, scan, &rows->batch);
		rows->unread = rbuf_of(rows->batch.data, rows->batch.len);
	}
	return true;
}

static int bind_column(sqlite3_stmt *stmt, int i, const struct db_value *v)
{
	switch (v->type) {
	case SQLITE_INTEGER:
		return sqlite3_bind_int64(stmt, i, v->num);
	case SQLITE_FLOAT:
		return sqlite3_bind_double(stmt, i, v->real);
	case SQLITE_TEXT:
		return sqlite3_bind_text(stmt, i, (const char *)v->bytes.data,
					 v->bytes.len, SQLITE_STATIC);
	case SQLITE_BLOB:
		return sqlite3_bind_blob(stmt, i, v->bytes.data, v->bytes.len,
					 SQLITE_STATIC);
	default:
		return sqlite3_bind_null(stmt, i);
	}
}

int db_row_bind(const struct db_row *row, sqlite3_stmt *stmt)
{
	int i, code = SQLITE_OK;

	for (i = 0; i < row->columns && code == SQLITE_OK; i++)
		code = bind_column(stmt, i + 1, &row->value[i]);
	return code;
}
