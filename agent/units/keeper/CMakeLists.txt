# It has nothing of ours but its protocol, and nothing of Qt: it is small, and there at once.
qd_program(quarterdeck-keeper COMPONENT agent SOURCES main.cpp)
