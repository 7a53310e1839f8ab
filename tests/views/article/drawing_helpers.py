"""What test_drawing.py shares with other tests."""

import base64
from xml.etree import ElementTree

from zkp_nb.formats.methods.charts import Chart
from zkp_nb.verification.output_files.shown_charts import shown_chart
from zkp_nb.verification.output_files.shown_tables import ShownTable
from zkp_nb.verification.shown_cells import Passage
from zkp_nb.views import shown_content
from zkp_nb.views.charts.images import chart_images
from zkp_nb.views.markup import to_html


def chart_of(mark, rows, headings=("n",), roles=("position",), **options):
    return shown_chart(Chart(mark=mark, roles=roles, **options), headings, rows)


class Picture:
    def __init__(self, image, layout=0):
        self.source = base64.b64decode(image.attributes["src"].partition(",")[2]).decode()
        self.root = ElementTree.fromstring(self.source).findall("{*}svg")[layout]

    def all(self, tag):
        return self.root.findall(f".//{{*}}{tag}")

    def labels(self, direction):
        anchor = "middle" if direction == "x" else "end"
        texts = (
            text for text in self.all("text") if text.get("text-anchor") == anchor and not text.get("class")
        )
        return {text.text: float(text.get(direction)) for text in texts if not text.get("transform")}

    def number_at(self, direction, pixel, scale=float):
        ticks = [
            (scale(float(label.replace(",", ""))), place) for label, place in self.labels(direction).items()
        ]
        (low, start), (high, end) = ticks[:2]
        return round(low + (float(pixel) - start) / (end - start) * (high - low), 1)

    def label_at(self, direction, pixel):
        labels = self.labels(direction)
        return min(labels, key=lambda label: abs(labels[label] - pixel))

    def bars(self):
        return [rect for rect in self.all("rect") if rect.get("fill-opacity")]

    def extent(self, rect, direction):
        return sorted(self.number_at(direction, edge) for edge in edges(rect, direction))

    def legend(self):
        colours = [rect.get("fill") for rect in self.all("rect") if rect.get("rx")]
        names = [text.text for text in self.all("text") if text.get("text-anchor") == "start"]
        return dict(zip(colours, names, strict=False))


def edges(rect, direction):
    start = float(rect.get(direction))
    return start, start + float(rect.get("width" if direction == "x" else "height"))


def picture_of(*arguments, layout=0, **options):
    (image,) = chart_images(chart_of(*arguments, **options))
    return Picture(image, layout)


def html_of(*charts):
    tables = (ShownTable("frame", [], [["cell"]], 0, chart=chart) for chart in charts)
    passages = [Passage(["cell_1"], "chart", "confirmed", [table]) for table in tables]
    view = shown_content.ContentView()
    return to_html(map(view.draw, view.start_cell(passages)))
