qd_library(qd_update_client
    LINKS qd_base qd_model qd_control qd_http qd_update_disk qd_update_omaha qd_update_settings qd_update_server
          qd_update_download qd_update_reboot Qt6::Network)
