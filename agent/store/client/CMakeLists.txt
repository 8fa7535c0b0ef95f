qd_library(qd_store_client)
