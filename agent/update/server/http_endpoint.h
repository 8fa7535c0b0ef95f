// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/update/server/release_files.h"
#include "agent/update/server/rollouts.h"
#include "shared/net/http/answer.h"

namespace qd::update::server {

inline constexpr QLatin1String kEndpointPath("/v1/update");
inline constexpr int kMaxExchanges = 256; ///< in flight on one node
inline constexpr int kMaxDownloads = 32;

/// Omaha and the payloads for anonymous callers.
class HttpEndpoint : public QObject {
public:
    HttpEndpoint(StoredState &stored, ReleaseFiles &files, Rollouts &rollouts);
    /// False if the path is not below /v1/update.
    bool handle(const http::Request &request, const http::Answer &answer);

private:
    struct Download {
        QString board;
        QString version;
        QString range;
        QByteArray ifRange;
        bool isHead = false;
        http::Answer answer;
    };
    void exchange(const http::Request &request, const http::Answer &answer);
    Task<> serve(Download download);

    StoredState &m_stored;
    ReleaseFiles &m_files;
    Rollouts &m_rollouts;
    int m_exchanges = 0;
    std::shared_ptr<int> m_downloads = std::make_shared<int>(); ///< each one holds a reference
};

} // namespace qd::update::server
