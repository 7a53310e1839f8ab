"""The rules that the compiler and a real run of the script (`methods.running`) must apply alike."""
