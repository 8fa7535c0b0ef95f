qd_library(qd_kube_streams_engine LINKS qd_kube qd_http qd_websocket qd_api PkgConfig::ZLIB)
