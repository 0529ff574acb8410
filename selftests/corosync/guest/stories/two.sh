# SPDX-License-Identifier: GPL-2.0
# shellcheck shell=bash disable=SC2034,SC2154
# The callbacks with two_node, which implies wait_for_all.
quorum='two_node: 1' configure 2
expect boot 1
expect wait_for 20 is_serving 1
expect client 1
step '2 1 2' boot 2
step '2 1' client 2
step '1 1 2' split 2
step '2 1 2' heal 2
step '1 2' power_off 1
step '1 1' boot_apart 1
step '1 1' client 1
step '2 1 2' heal 1
step '1 1' power_off 2
step '1 1' signal TERM probe1
callbacks 1 2
