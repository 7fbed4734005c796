"""Writes values and errors as text, and reads typed values back."""
