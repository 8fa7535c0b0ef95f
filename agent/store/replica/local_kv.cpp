// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/store/replica/local_kv.h"

namespace qd::store {

void LocalKv::execute(kv::Request request, kv::ResponseHandler done)
{
    Result<void> valid = kv::validate(request);
    const kv::Effect effect = kv::effectOf(request);
    if (valid && effect > kv::Effect::Read) {
        QByteArray bytes = kv::encodeRequest(request);
        if (bytes.size() <= kv::kMaxRequestBytes)
            return m_replica.writeV3(std::move(bytes), m_timeoutMs, std::move(done));
        valid = kv::etcdError("request is too large");
    }
    auto respond = [&replica = m_replica, request = std::move(request),
                    done = std::move(done)](const Result<void> &ready) {
        done(ready ? replica.readV3(request) : fail(ready.error()));
    };
    if (valid && effect == kv::Effect::Read)
        m_replica.awaitReadIndex(m_timeoutMs, std::move(respond));
    else
        m_replica.defer([respond = std::move(respond), valid] { respond(valid); });
}

} // namespace qd::store
