"""Stories and agreed methods: figures that are compiled from code, proven together and published.

Nothing else imports this package, apart from the commands, magics and pages that lead into it.
"""
