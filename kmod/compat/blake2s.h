/* SPDX-License-Identifier: GPL-2.0 */
/* blake2s() with the newest kernel's order of arguments; see compat.h. */
#ifndef GSK_COMPAT_BLAKE2S_H
#define GSK_COMPAT_BLAKE2S_H

#include <crypto/blake2s.h>

#ifndef GSK_HAVE_BLAKE2S_KEY_FIRST
#define blake2s(key, keylen, in, inlen, out, outlen) \
	blake2s(out, in, key, outlen, inlen, keylen)
#endif

#endif /* GSK_COMPAT_BLAKE2S_H */
