"""An author's *site*: a register as a folder of plain files, which any web host can serve.

    index.html                     leads to the list; it is written only if the folder has none
    register/index.html            the list of stories
    register/log.json              the site's own log, from which all else follows
    register/REFERENCE/index.html  the page of a story or an answer
    register/REFERENCE/...         `method`, `history`, `story` and `N.result`, as a server's register serves them
    register/check/DIGEST.bin      the verifier

docs/specification/register.md has the rules.
"""
