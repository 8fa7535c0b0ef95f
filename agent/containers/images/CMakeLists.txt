qd_library(qd_images
    LINKS qd_base qd_model qd_api qd_rpc qd_control qd_http Qt6::Core Qt6::Network OpenSSL::Crypto PkgConfig::ARCHIVE)
find_library(ISAL_LIBRARY isal REQUIRED)
target_link_libraries(qd_images PRIVATE ${ISAL_LIBRARY})
