qd_program(qd-v3-load SOURCES v3_load.cpp LINKS qd_grpc qd_kv)
