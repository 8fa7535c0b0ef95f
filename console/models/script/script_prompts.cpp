// SPDX-License-Identifier: GPL-3.0-or-later
#include "script_prompts.h"

namespace qd::models {
namespace {

QStringList grantKey(const ScriptRunner::PermissionRequest &request)
{
    return {request.script, request.digest, request.kind, request.subject};
}

} // namespace

void ScriptPrompts::watch(ScriptRunner &runner)
{
    connect(
        &runner, &ScriptRunner::permissionWanted, this,
        [this, &runner](const ScriptRunner::PermissionRequest &request) {
            if (m_granted.contains(grantKey(request)))
                return runner.answerPermission(request, true);
            m_waiting.append({m_nextId++, &runner, request});
            if (m_waiting.size() == 1)
                Q_EMIT changed();
        });
    connect(&runner, &ScriptRunner::finished, this, [this, &runner] { withdraw(&runner); });
    connect(&runner, &QObject::destroyed, this, &ScriptPrompts::withdraw);
}

QVariantMap ScriptPrompts::current() const
{
    if (m_waiting.isEmpty())
        return {};
    const Waiting &first = m_waiting.first();
    return {
        {"id", first.id},
        {"script", first.request.script},
        {"kind", first.request.kind},
        {"subject", first.request.subject}};
}

void ScriptPrompts::answer(int id, bool isGranted)
{
    if (m_waiting.isEmpty() || m_waiting.first().id != id)
        return;
    const QStringList key = grantKey(m_waiting.first().request);
    if (isGranted)
        m_granted.insert(key);
    for (const Waiting &waiting : std::exchange(m_waiting, {})) {
        if (grantKey(waiting.request) != key)
            m_waiting.append(waiting);
        else if (waiting.runner)
            waiting.runner->answerPermission(waiting.request, isGranted);
    }
    Q_EMIT changed();
}

void ScriptPrompts::withdraw(const QObject *runner)
{
    const auto isGone = [runner](const Waiting &waiting) {
        return !waiting.runner || waiting.runner == runner;
    };
    const bool wasShown = !m_waiting.isEmpty() && isGone(m_waiting.first());
    m_waiting.removeIf(isGone);
    if (wasShown)
        Q_EMIT changed();
}

} // namespace qd::models
