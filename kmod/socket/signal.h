/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_SIGNAL_H
#define GSK_SOCKET_SIGNAL_H

struct gsk_sock;

int gsk_signal_set(struct gsk_sock *gsk, int sig);

#endif /* GSK_SOCKET_SIGNAL_H */
