# What operators of fleet expect of three machines: where units go, and what happens when a machine, the engine that leads, or
# the store is lost.
qd_python_test(conformance_fleet_scenarios SCRIPT fleet_scenarios.py TIMEOUT 180 LABEL conformance AREA fleet)
