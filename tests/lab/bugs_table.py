#!/usr/bin/python3
"""Chooses each bug as the page does, and prints whether it is found, how long that takes, and in how many sentences.

Fails unless 45 are found within a minute, and 35 are told in 40 sentences. Run nothing else meanwhile.
"""
import sys
import time

from lab import Lab


def main():
    quick = short = 0
    print("| bug | by | seconds | sentences |\n|---|---|--:|--:|")
    with Lab() as lab:
        rules = lab.json("/rules")
        for name in (rule["name"] for rule in rules):
            began = time.monotonic()
            status, story = lab.ask(f"/broken/{name}.story")
            if status != 200:
                story = lab.ask("/hunt", name)[1]
            told = lab.json("/run", story) if "\nmutant " in story else {"finding": ""}
            seconds = time.monotonic() - began
            sentences = len(told["sentences"]) if told["finding"] else None
            print(f"| {name} | {'story' if status == 200 else 'search'} | {seconds:.1f} | {sentences or 'not found'} |", flush=True)
            quick += sentences is not None and seconds <= 60
            short += sentences is not None and sentences <= 40
    print(f"\nOf {len(rules)} bugs {quick} are found within a minute, and {short} are told in 40 sentences.")
    return 0 if quick >= 45 and short >= 35 else 1


if __name__ == "__main__":
    sys.exit(main())
