#!/bin/sh -e
# SPDX-License-Identifier: MIT
# A test of the auction of group-tutorial(7): gsock-lab run ./partition.sh ./auction5

gsock-lab start n1 "$1"
gsock-lab expect n1 'I am the auctioneer'
gsock-lab start n2,n3 "$1"
gsock-lab expect n2,n3 'state:'

gsock-lab cut n1
gsock-lab expect n1 'I step down'
gsock-lab expect n2,n3 'members: n[23] n[23]$'
gsock-lab type n2 50
gsock-lab expect n2,n3 'best bid: 50 by n2'

gsock-lab heal
gsock-lab expect n1 'state: the best bid is 50'
