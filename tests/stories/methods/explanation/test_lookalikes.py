"""A label that only looks like another is marked wherever a method is shown. Ordinary text is not."""

import html

import pytest

from tests.stories.methods.explanation.conftest import method_of
from zkp_nb.formats.methods.explanation.lookalikes import spell_out
from zkp_nb.views.markup import to_html
from zkp_nb.views.method import method_view, sentence_view


@pytest.mark.parametrize(
    ("label", "shown"),
    [
        ("board\ufe00", "board<U+FE00>"),
        ("bo\u034fard\u3164", "bo<U+034F>ard<U+3164>"),
        ("b\u043eard", "b<U+043E>ard"),
        ("b\u03bfard", "b<U+03BF>ard"),
        ("b\u0585ard", "b<U+0585>ard"),
        ("b\u0665ard", "b<U+0665>ard"),
        ("\u0441\u0435o", "<U+0441><U+0435>o"),
        ("\u0416e\u043d", "\u0416<U+0065>\u043d"),
        ("\u0441\u0435\u043e", "\u0441\u0435\u043e<Cyrillic>"),
        ("grade \u0391", "grade \u0391<Greek>"),
        ("\u13aa\u13a1", "\u13aa\u13a1<Cherokee>"),
        ("\uff2d", "<U+FF2D>"),
        ("\U0001d5bboard", "<U+1D5BB>oard"),
        ("o\ufb03ce \u2161", "o<U+FB03>ce <U+2161>"),
        ("mana\u0261er", "mana<U+0261>er"),
        ("Ko\u0308ln", "Ko<U+0308>ln"),
        ("part\u2011time", "part<U+2011>time"),
    ],
)
def test_a_misleading_character_is_marked_once(label, shown):
    sentence = "`Отдел` is one of ('Ж', '{}')"
    assert spell_out(sentence.format(label)) == spell_out(sentence.format(shown)) == sentence.format(shown)


@pytest.mark.parametrize(
    "label",
    [
        *(
            "Köln",
            "Łódź",
            "Diyarbakır",
            "Việt Nam",
            "Работа с клиентами",
            "IT-отдел № 5",
            "Πωλήσεις",
            "Երևան",
        ),
        *(
            "営業部Ａ（本社）",
            "ITエンジニア",
            "인사팀",
            "الموارد البشرية",
            "מכירות",
            "बिक्री विभाग",
            "แผนกHR",
            "ฝ่ายIT",
        ),
        *("μg/m³ CO₂", "Δpay ≥ 5 €…", "18–24", r"Отдел\nпродаж"),
    ],
)
def test_ordinary_text_stays(label):
    assert spell_out(f"`team` is '{label}'") == f"`team` is '{label}'"


def test_every_view_has_the_mark_and_the_stored_steps_do_not():
    label = "b\u043eard"
    method = method_of(f"SELECT sum(pay) AS \"{label}\" FROM staff WHERE sex = '{label}'")
    pages = (html.unescape(to_html(view)) for view in (method_view(method), sentence_view(label)))
    for text in (str(method), "\n".join(method.lines(steps=True)), *pages):
        assert "b<U+043E>ard" in text
        assert label not in text
    assert b"U+043E" not in method.to_bytes()
