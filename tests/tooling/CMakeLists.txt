# Tests of the scripts in tools/: each check must fail when its subject is broken.
kvbus_python_test(tooling tooling -m unittest packages_test tiers_test results_test)
