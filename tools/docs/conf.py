# SPDX-License-Identifier: GPL-2.0
"""The configuration of Sphinx. build.mk collects the sources, and passes the version."""
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(HERE), str(HERE.parents[1] / 'tools/python')]

project = 'AF_GROUP'
needs_sphinx = '5.3'
extensions = ['sphinx.ext.autodoc', 'sphinx.ext.autosectionlabel', 'myst_parser',
              'manual_pages', 'links']
highlight_language = 'none'
# Smart quotes would turn the "--" of an option into a dash.
smartquotes = False
myst_heading_anchors = 3
autosectionlabel_prefix_document = True
autodoc_member_order = 'bysource'

html_title = 'The AF_GROUP manual'
html_theme = 'alabaster'
html_theme_options = {
    'description': 'Process groups for Linux, and a toolkit for clusters',
    'page_width': '1200px',
    'sidebar_width': '260px',
    'body_max_width': 'none',
    'font_family': 'sans-serif',
    'font_size': '16px',
}
html_sidebars = {'**': ['about.html', 'searchbox.html', 'navigation.html']}
html_static_path = ['custom.css']
html_copy_source = False
html_show_copyright = False


def omit_filler(app, what, name, obj, options, lines):
    """Remove the docstring that Python gives to each field of a named tuple."""
    if lines and lines[0].startswith('Alias for field number'):
        lines.clear()


def setup(app):
    app.connect('autodoc-process-docstring', omit_filler)
