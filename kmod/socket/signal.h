/* SPDX-License-Identifier: GPL-2.0 */
#ifndef GSK_SOCKET_SIGNAL_H
#define GSK_SOCKET_SIGNAL_H

struct gsk_sock;

int gsk_signal_set(struct gsk_sock *gsk, int sig);
int gsk_signal_set_kill(struct gsk_sock *gsk, bool on);

#endif /* GSK_SOCKET_SIGNAL_H */
