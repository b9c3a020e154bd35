# Replies and watch events that are larger than any buffer.
