foreach(part Dumps Failures MySql)
    string(TOLOWER ${part} name)
    qd_python_test(conformance_app_loads_${name} SCRIPT app_loads.py ARGS ${part} TIMEOUT 900 COST 150
        LABEL conformance AREA pods cli FULL)
endforeach()
