qd_python_test(conformance_survivors SCRIPT survivors.py ARGS OnTheWorker RecoveredVoter RunningWorker LateWorker ResetVoter
               TIMEOUT 1200 COST 200 LABEL conformance AREA operations FULL)
