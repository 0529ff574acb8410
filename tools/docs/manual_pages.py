# SPDX-License-Identifier: GPL-2.0
"""A Sphinx extension that reads manual pages, as files named PAGE.SECTION.man.

mandoc parses the page. Its HTML is translated into a document tree, element by element, so
that the page has a table of contents, links and search like any other document.
"""
import re
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from docutils import nodes
from sphinx import addnodes
from sphinx.errors import SphinxError
from sphinx.parsers import Parser

NODES = {
    'b': nodes.strong,
    'i': nodes.emphasis,
    'p': nodes.paragraph,
    'ul': nodes.bullet_list,
    'li': nodes.list_item,
    'dt': nodes.term,
    'dd': nodes.definition,
    'div': nodes.block_quote,
    'section': nodes.section,
    'a': nodes.inline,
}
INLINE = (nodes.Text, nodes.Inline)
LISTING = re.compile(r'^\.(?:EX|nf)$.*?^\.(?:EE|fi)$', re.MULTILINE | re.DOTALL)
C_SOURCE = re.compile(r'^(#include|struct \w+ )|\bgsock_\w+\(', re.MULTILINE)
SUBJECT = re.compile(r'^\.SH NAME\n.*? \\- (.*)$', re.MULTILINE)
BLANK_LINE = '@blank-line@'


def mark_blank_lines(listing):
    """mandoc would drop the blank lines of a listing, and would divide it at each .PP."""
    return re.sub(r'(?m)^(\.PP)?$', BLANK_LINE, listing[0])


def run_mandoc(source):
    """Return the element that holds the sections of a page."""
    source = LISTING.sub(mark_blank_lines, source)
    html = subprocess.run(['mandoc', '-man', '-Thtml', '-Ofragment'], input=source,
                          stdout=subprocess.PIPE, encoding='utf-8', check=True).stdout
    # links.py looks for page(N) within one piece of text.
    html = re.sub(r'<b>((?:group|gsock)[\w-]*)</b>(\(\d\))', r'\1\2', html)
    return ElementTree.fromstring(f'<page>{html}</page>').find('div')


def text_of(element):
    return ''.join(element.itertext())


def convert_content(element):
    content = [nodes.Text(element.text or '')]
    for child in element:
        content += [convert(child), nodes.Text(child.tail or '')]
    return content


def as_paragraphs(content):
    """Enclose each run of inline nodes in a paragraph, and drop the empty paragraphs."""
    blocks = [nodes.paragraph()]
    for node in content:
        if isinstance(node, INLINE):
            blocks[-1] += node
        else:
            blocks += [node, nodes.paragraph()]
    return [block for block in blocks if block.astext().strip()]


def convert_definitions(element):
    definitions = nodes.definition_list()
    for term, definition in zip(element.findall('dt'), element.findall('dd')):
        definitions += nodes.definition_list_item('', convert(term), convert(definition))
    return definitions


def convert_example(element):
    # mandoc precedes an indented line by a line break, on a line of its own.
    for line_break in element.iter('br'):
        line_break.tail = (line_break.tail or '').removeprefix('\n')
    text = text_of(element).replace(BLANK_LINE, '').strip('\n')
    return nodes.literal_block(text, text, language='c' if C_SOURCE.search(text) else 'none')


def convert(element):
    """Return the node for an element of mandoc's output."""
    if element.tag in ('h1', 'h2'):
        return nodes.title(text=' '.join(text_of(element).split()))
    if element.tag == 'dl':
        return convert_definitions(element)
    if element.tag == 'pre':
        return convert_example(element)
    if element.tag == 'br':
        return nodes.raw(text='<br>', format='html')
    if element.tag not in NODES:
        raise SphinxError(f'mandoc has written <{element.tag}>; add it to {__file__}')

    node = NODES[element.tag]()
    content = convert_content(element)
    node += content if isinstance(node, nodes.TextElement) else as_paragraphs(content)
    return node


def replace_figures(document, source):
    """Replace each drawing in text that follows a comment "figure: FILE" by that picture."""
    for name, first_line in re.findall(r'(?m)^\.\\" figure: (\S+)\n\.EX\n(.*)', source):
        beginning = first_line.replace(r'\-', '-').strip()
        drawing = next(block for block in document.findall(nodes.literal_block)
                       if block.astext().strip().startswith(beginning))
        drawing.replace_self(nodes.image(uri=f'/kmod/docs/{name}', alt=drawing.astext()))


def link_sections(document):
    """Give each section an anchor. Bold text that repeats its title refers to it."""
    anchors = {}
    for section in document.findall(nodes.section):
        title = section[0].astext()
        section['names'].append(nodes.fully_normalize_name(title))
        document.note_implicit_target(section)
        anchors[title] = section['ids'][0]

    for bold in list(document.findall(nodes.strong)):
        title = ' '.join(bold.astext().split())
        is_placeholder = title.isupper()
        if title in anchors and not is_placeholder:
            bold.replace_self(nodes.reference(text=title, refid=anchors[title]))


def register_functions(document, env):
    """Make the prototypes in gsock(3) targets for links and for the search."""
    for term in document.findall(nodes.term):
        prototype = re.match(r'\w[\w\s]*[\s*](gsock_\w+)\(.*\);$', term.astext(), re.DOTALL)
        if prototype:
            term['ids'].append(prototype[1])
            env.get_domain('std').note_object('function', prototype[1], prototype[1])


class ManualPageParser(Parser):
    supported = ('man',)

    def parse(self, inputstring, document):
        env = document.settings.env
        name, number = Path(env.docname).name.rsplit('.', 1)
        name_section, *sections = map(convert, run_mandoc(inputstring))

        summary = ' '.join(name_section[1].astext().split()).split(' - ', 1)[1]
        document += nodes.section('', nodes.title(text=f'{name}({number})'),
                                  nodes.paragraph(text=f'{name} - {summary}'), *sections)
        replace_figures(document, inputstring)
        link_sections(document)
        register_functions(document, env)


def list_pages_by_subject(app, document):
    """In the sidebar, show a page by the subject in its section NAME, and not by its name."""
    for toctree in document.findall(addnodes.toctree):
        for i, (_, docname) in enumerate(toctree['entries']):
            path = Path(app.env.doc2path(docname))
            if path.suffix != '.man':
                continue
            subject = SUBJECT.search(path.read_text())[1].replace(r'\-', '-')
            toctree['entries'][i] = (subject[0].upper() + subject[1:], docname)


def setup(app):
    # Sphinx copies the entries at the default priority of 500.
    app.connect('doctree-read', list_pages_by_subject, priority=400)
    app.add_source_suffix('.man', 'man')
    app.add_source_parser(ManualPageParser)
    app.add_crossref_type('function', 'function', objname='C function')
    return {'parallel_read_safe': True}
