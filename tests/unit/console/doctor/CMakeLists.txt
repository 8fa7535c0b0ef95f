qd_test(tst_doctor AREA cli SOURCES tst_doctor.cpp LINKS qd_doctor)
