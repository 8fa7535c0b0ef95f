qd_library(qd_store_client LINKS qd_model)
