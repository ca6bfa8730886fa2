import sys

from django.core.management import execute_from_command_line

import teams  # noqa: F401 (it names the settings)

execute_from_command_line(sys.argv)
