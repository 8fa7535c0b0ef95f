qd_test(tst_terminal_screen SOURCES tst_terminal_screen.cpp LINKS qd_terminal)
qd_test(tst_ssh_files SOURCES tst_ssh_files.cpp LINKS qd_ssh)
