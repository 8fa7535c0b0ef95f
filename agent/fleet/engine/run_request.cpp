// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/run_request.h"

#include "shared/base/json_text.h"

namespace qd::fleet {

namespace {

constexpr int kRunRequestVersion = 1;
constexpr qsizetype kMaxRunRequestBytes = 1024;

QString actionName(RunRequest::Action action)
{
    switch (action) {
    case RunRequest::Action::Start:
        return QStringLiteral("start");
    case RunRequest::Action::Stop:
        return QStringLiteral("stop");
    case RunRequest::Action::Restart:
        return QStringLiteral("restart");
    case RunRequest::Action::None:
        break;
    }
    return {};
}

} // namespace

QByteArray encode(const RunRequest &request)
{
    const QJsonObject object{
        {QStringLiteral("Version"), kRunRequestVersion},
        {QStringLiteral("ID"), request.id},
        {QStringLiteral("Action"), actionName(request.action)}};
    return compactJson(object);
}

RunRequest readRunRequest(const QByteArray &json)
{
    using Action = RunRequest::Action;
    if (json.size() > kMaxRunRequestBytes)
        return {};
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    const QString id = object.value(QLatin1String("ID")).toString();
    if (object.value(QLatin1String("Version")).toInt() != kRunRequestVersion || id.isEmpty())
        return {};
    for (const Action action : {Action::Start, Action::Stop, Action::Restart}) {
        if (object.value(QLatin1String("Action")).toString() == actionName(action))
            return {id, action};
    }
    return {};
}

} // namespace qd::fleet
