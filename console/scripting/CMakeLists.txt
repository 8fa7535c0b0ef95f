qd_library(qd_scripting
    LINKS qd_base qd_session qd_console_api qd_kube_client qd_logs Qt6::Core Qt6::Qml)
qt_add_resources(qd_scripting scripting PREFIX /quarterdeck
    FILES admin_calls.js argument_checks.js dry_run.js extensions.js fleet_calls.js formatting.js kube_calls.js prelude.js
          repl_support.js standard_library.js)
