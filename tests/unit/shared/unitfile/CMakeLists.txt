qd_test(tst_unitfile SOURCES tst_unitfile.cpp LINKS qd_unitfile)
qd_test(tst_unitfile_oracle SOURCES tst_unitfile_oracle.cpp LINKS qd_unitfile TIMEOUT 120)
qd_test(tst_calendar SOURCES tst_calendar.cpp LINKS qd_unitfile)
qd_test(tst_calendar_oracle SOURCES tst_calendar_oracle.cpp LINKS qd_unitfile TIMEOUT 120)
