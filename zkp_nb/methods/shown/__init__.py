"""What a script displays, prints and plots, as outputs of its method (docs/specification/shown-results.md).

The compiler (`compiler.shown`) and the real run of the self-check (`running.shown_capture`) share these modules.
"""
