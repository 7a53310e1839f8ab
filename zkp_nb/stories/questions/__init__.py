"""A reader asks a question about an article's data, and the author answers it from the same datasets.

The asker's side is `articles`, `dummy_rows` and `asking`. The author's side is `limits`, `receiving`, `reviewing`
and `answering`. Both use `allowed`, which decides what needs the author's consent. `unfiltered` and `splitting` find
how a question splits the rows into cells, on which the guarantee for answers rests.

The asker is not trusted. The author's side reads only the plans of a question, and never runs its code.
"""
