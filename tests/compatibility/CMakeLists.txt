# Stored data of every release, opened by the current programs.
qd_python_test(compatibility_stored_state SCRIPT stored_state.py TIMEOUT 120 LABEL conformance AREA compatibility)
qd_python_test(compatibility_old_consoles SCRIPT old_consoles.py TIMEOUT 120 LABEL conformance AREA compatibility)
qd_python_test(compatibility_own_network SCRIPT own_network.py TIMEOUT 300 LABEL conformance AREA compatibility containers)
qd_python_test(compatibility_stored_v3 SCRIPT stored_v3.py TIMEOUT 120 LABEL conformance AREA compatibility)
foreach(name operations release data applications mesh)
    qd_python_test(compatibility_stored_${name} SCRIPT stored_${name}.py TIMEOUT 300 LABEL conformance
        AREA compatibility operations)
endforeach()
qd_python_test(compatibility_lived_in_backup SCRIPT lived_in.py ARGS FromBackup TIMEOUT 600 LABEL conformance
    AREA compatibility operations FULL)

# Rolling upgrades from the previous release.
foreach(name mixed_versions mixed_feed)
    qd_python_test(compatibility_${name} SCRIPT ${name}.py TIMEOUT 600 LABEL conformance AREA compatibility update upgrade
        RELEASE a9b32cad FULL)
endforeach()
qd_python_test(compatibility_lived_in SCRIPT lived_in.py ARGS Rolling TIMEOUT 900 COST 200 LABEL conformance
    AREA compatibility upgrade RELEASE a9b32cad FULL)
