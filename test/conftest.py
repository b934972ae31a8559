"""What pytest does for every Python test."""
import pytest

pytest.register_assert_rewrite("support")


def pytest_configure(config):
    """FILE::NAME also selects a long test, whose name does not begin with test_."""
    for argument in config.args:
        if name := argument.partition("::")[2]:
            config.addinivalue_line("python_functions", name)
