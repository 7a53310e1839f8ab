"""Pictures in Markdown, and outputs that an author keeps as their own words."""

import base64
import io
from contextlib import closing

import nbformat
import pytest
from PIL import Image, PngImagePlugin

from tests.stories.methods.marks.authoring import READ, run_notebook
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.pictures import Picture
from zkp_nb.stories.methods.evaluation.published import published_tables, published_values
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.running.runs import Worker
from zkp_nb.verification.shown_cells import notebook_with
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_notebook import NotebookView


def picture_file(kind, size=(40, 30), **options):
    image = Image.effect_noise(size, 60).convert("RGB")
    text = PngImagePlugin.PngInfo()
    text.add_text("Location", "SECRET PLACE")
    exif = Image.Exif()
    exif[270] = "SECRET PLACE"
    file = io.BytesIO()
    image.save(file, kind, pnginfo=text, exif=exif, comment="SECRET PLACE", **options)
    return file.getvalue() + b"SECRET PLACE"


@pytest.mark.parametrize(
    ("kind", "options"),
    [("PNG", {}), ("JPEG", {}), ("JPEG", {"progressive": True, "restart_marker_rows": 1})],
)
def test_a_picture_keeps_its_pixels_and_loses_its_metadata(kind, options):
    content = picture_file(kind, **options)
    bitmap = Picture.of(content).bitmap
    assert b"SECRET" not in bitmap.content
    assert (bitmap.width, bitmap.height) == (40, 30)
    assert Image.open(io.BytesIO(bitmap.content)).tobytes() == Image.open(io.BytesIO(content)).tobytes()
    with pytest.raises(MethodError, match="metadata"):
        Picture(data=base64.b64encode(content).decode())


@pytest.mark.parametrize("kind", ["PNG", "JPEG"])
def test_a_cut_picture_is_refused(kind):
    content = Picture.of(picture_file(kind)).bitmap.content
    for length in range(0, len(content) - 12, 7):
        with pytest.raises(MethodError):
            Picture.of(content[:length])


def test_other_types_and_huge_bitmaps_are_refused():
    with pytest.raises(MethodError, match="no PNG or JPEG"):
        Picture.of(b"<svg onload='alert(1)'/>")
    file = io.BytesIO()
    Image.new("1", (6000, 6000)).save(file, "PNG")
    with pytest.raises(MethodError, match="pixels"):
        Picture.of(file.getvalue())


@pytest.fixture(scope="module")
def marked(tmp_path_factory):
    folder = tmp_path_factory.mktemp("story")
    content = picture_file("PNG")
    for path in (folder / "map.png", folder / "hidden.png", folder.parent / "outside.png"):
        path.write_bytes(content)
    report = "import textwrap, reprlib\nprint(reprlib.repr(by_sex.to_dict()))"
    path = run_notebook(
        folder,
        [
            f"{READ}\nby_sex = staff.groupby('sex').pay.sum()\nlen(staff)",
            report,
            f"# zkp: keep output\n{report}",
            "# zkp: keep output\nstaff.head(2)",
            "# zkp: keep output\nfrom IPython.display import Image\nImage('map.png')",
            "# zkp: keep output\nfrom IPython.display import HTML\nHTML(reprlib.repr(by_sex))",
        ],
    )
    notebook = nbformat.read(path, 4)
    story = (
        "![Map](map.png) ![Again](attachment:a.png) ![Far](../outside.png) ![Web](https://example.org/a.png)\n"
        "<!-- ![Old](hidden.png) --> `![Code](hidden.png)`"
    )
    attachments = {"a.png": {"image/png": base64.b64encode(content).decode()}}
    notebook.cells.insert(0, nbformat.v4.new_markdown_cell(story, attachments=attachments))
    nbformat.write(notebook, path)
    with closing(Worker(tmp_path_factory.mktemp("worker"))) as worker:
        return mark_notebook(path, editing=Editing(worker))


@pytest.mark.slow("methods")
def test_a_lost_output_leaves_its_table_and_only_a_chosen_output_is_kept(marked):
    marks = {mark.cell: mark for mark in marked.marks}
    states = {cell: mark.state for cell, mark in marks.items()}
    assert states == {1: "confirmable", 2: "confirmable", 3: "kept", 4: "kept", 5: "kept", 6: "unconfirmed"}
    assert "readers get the table" in marks[2].detail
    assert "rows of the data" in marks[4].detail
    assert "Only text and PNG or JPEG" in marks[6].detail
    cells = [cell for cell in marked.method.notebook.cells if cell.kind == "code"]
    assert [bool(cell.kept) for cell in cells] == [False, False, True, True, True, False]
    assert cells[2].kept.text.startswith("{'F': ")
    assert not cells[2].results


def test_the_preview_names_all_that_is_published_and_dropped(marked):
    published = "\n".join(marked.own_content.published)
    assert "Person 1" in published
    assert all(name in published for name in ("map.png", "attachment:a.png", "picture of cell 5"))
    assert "hidden" not in published
    assert len(marked.method.notebook.pictures) == 3
    comments, outside, web = marked.own_content.dropped
    assert comments == "Markdown cell 1: Readers do not get its comments."
    assert ("outside the notebook's folder" in outside, "fetches nothing" in web) == (True, True)


def test_a_reader_sees_whose_they_are(marked):
    method = Method.from_bytes(marked.method.to_bytes(), "story.method")
    assert method.version == 5
    values = {name: published_values(marked.review.results[name], name) for name in method.outputs}
    shown = notebook_with(method, published_tables(method, values), values)
    page = to_html(NotebookView(method, "Draft").whole(shown))
    assert page.count("<img") == page.count("Author&#x27;s picture, not checked") == 3
    assert page.count("Author&#x27;s output, not checked") == 2
    assert page.count("Picture left out") == 2
    assert page.count('<mark class="zkp-figure"') == 1
