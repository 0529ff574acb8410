#!/bin/bash
# SPDX-License-Identifier: GPL-2.0
# words.sh [PATH...]: rejects the words of retired_words in file names and contents, in
# any case, also as parts of identifiers. Paths are relative to the top directory; the
# default is the whole tree.
set -u
cd "$(dirname "$0")/../.." || exit
list=selftests/static/retired_words
exempt="^($list|COPYING|kmod/docs/glossary.rst)\$"

# A release archive has no git metadata.
files() {
	git ls-files -- "$@" 2>/dev/null ||
		find "$@" -type f ! -path './build/*' | sed 's,^\./,,'
}

[ $# -gt 0 ] || set -- .
files "$@" | grep -vE "$exempt" | perl -e '
	open(my $list, "<", $ARGV[0]) or die "$ARGV[0]: $!";
	my @rules = map { /^([^#].*?): (.*)/ ? [$1, $2] : () } <$list>;
	my $any = join("|", map { $_->[0] } @rules);
	my ($files, $hits) = (0, 0);

	sub check {
		my ($place, $text) = @_;

		# Separate words from escape sequences of C and roff, and split CamelCase.
		$text =~ s/\\f[BIRP]|\\[nt]/ /g;
		$text =~ s/(?<=[a-z])(?=[A-Z])/ /g;
		while ($text =~ /(?<![a-z])($any)(?![a-z])/gio) {
			my $word = $1;
			my ($rule) = grep { $word =~ /^(?:$_->[0])$/i } @rules;

			print "$place: \"$word\" is retired; use: $rule->[1]\n";
			$hits++;
		}
	}

	for my $path (map { chomp; $_ } <STDIN>) {
		open(my $file, "<", $path) or next;
		$files++;
		check($path, $path);
		check("$path:$.", $_) while <$file>;
	}
	die "words.sh: no such files\n" unless $files;
	exit($hits > 0);
' $list
