// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/fleet/engine/exit_record.h"

#include "shared/base/json_text.h"

namespace qd::fleet {

namespace {

constexpr int kExitRecordVersion = 1;
constexpr qsizetype kMaxExitRecordBytes = 1024;

} // namespace

QByteArray encode(const ExitRecord &record)
{
    const QJsonObject object{
        {"version", kExitRecordVersion},   {"restarts", record.restarts},
        {"result", record.result},         {"exitCode", record.exitCode},
        {"exitSignal", record.exitSignal}, {"crashLooping", record.crashLooping}};
    return compactJson(object);
}

std::optional<ExitRecord> readExitRecord(const QByteArray &json)
{
    if (json.size() > kMaxExitRecordBytes)
        return std::nullopt;
    const QJsonObject object = QJsonDocument::fromJson(json).object();
    if (object.value(u"version").toInt() != kExitRecordVersion)
        return std::nullopt;
    return ExitRecord{
        object.value(u"restarts").toInt(), object.value(u"result").toString(),
        object.value(u"exitCode").toInt(), object.value(u"exitSignal").toInt(),
        object.value(u"crashLooping").toBool()};
}

bool CrashLoopDetector::update(const ExitRecord &record, const QString &activeState, qint64 ageUs)
{
    if (record.restarts < m_restartsWhenStable) // a requested start resets the counter
        m_restartsWhenStable = 0;
    // A long delay between successful runs is a periodic job.
    if (ageUs >= kStableUs && (activeState == u"active" || record.result.isEmpty()))
        m_restartsWhenStable = record.restarts;
    const bool hasStopped = activeState == u"inactive" || activeState == u"failed";
    return !hasStopped && record.restarts - m_restartsWhenStable >= kMinRestarts;
}

} // namespace qd::fleet
