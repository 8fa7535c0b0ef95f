// SPDX-License-Identifier: GPL-3.0-or-later
#include "console/models/containers/container_inspection.h"

#include "console/client/session/calls.h"
#include "console/models/common/value_text.h"
#include "shared/async/while_alive.h"
#include "shared/protocol/api/methods/containers.h"

namespace qd::models {

ContainerInspection::ContainerInspection(QObject *parent)
    : ContainerDetail({"id", "started", "state"}, parent)
{
}

void ContainerInspection::clear()
{
    ++m_generation;
    m_text.clear();
    Q_EMIT textChanged();
}

void ContainerInspection::load(session::Client &client)
{
    session::call(client, api::kContainerInspect, {field("id"), field("node")})
        .then(whileAlive(
            this, [this, generation = m_generation](const Result<api::ContainerDetails> &reply) {
                if (generation != m_generation)
                    return;
                if (reply) {
                    const QString indented = prettyJson(reply->json.toUtf8());
                    m_text = indented.isEmpty() ? reply->json : indented;
                    Q_EMIT textChanged();
                }
                setStatus(false, reply ? QString() : reply.error().text());
            }));
}

} // namespace qd::models
