foreach(part Upgrades GoingBack Guards Worker Interruptions Passwords Window)
    string(TOLOWER ${part} name)
    qd_python_test(conformance_app_databases_${name} SCRIPT app_databases.py ARGS ${part} TIMEOUT 900 COST 150
        LABEL conformance AREA pods cli FULL)
endforeach()
