// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/containers/container_detail.h"
#include "shared/protocol/api/json_lines.h"
#include "shared/protocol/api/methods/trace.h"

#include <QUrl>

namespace qd::models {

/// The live trace of a container, or a trace file. The node traces only while `container` is set.
class ContainerTrace : public qd::models::ContainerDetail {
    Q_OBJECT
    QML_ELEMENT
    /// {name, command, container, pid, vpid, cpu, io, network}, with rates per second: of the last
    /// sample, or the mean of a file. `io` is negative if it was not measured.
    Q_PROPERTY(QVariantList processes READ processes NOTIFY changed)
    /// {time, user, container, command}, newest first.
    Q_PROPERTY(QVariantList commands READ commands NOTIFY commandsChanged)
    /// Why a source (cpu, io, network, commands) has no data, by source.
    Q_PROPERTY(QVariantMap unavailable READ unavailable NOTIFY changed)
    Q_PROPERTY(double lost READ lost NOTIFY changed)
    /// The time that save() would cover.
    Q_PROPERTY(int seconds READ seconds NOTIFY changed)
public:
    static constexpr qsizetype kMaxCommands = 1000;
    /// Beyond this, the oldest frames of a live trace are dropped.
    static constexpr qsizetype kMaxRecordedBytes = 16 << 20;

    explicit ContainerTrace(QObject *parent = nullptr);

    QVariantList processes() const;
    QVariantList commands() const { return m_commands; }
    QVariantMap unavailable() const { return m_unavailable; }
    qint64 lost() const { return m_lost; }
    int seconds() const;
    Q_INVOKABLE void save(const QUrl &file);
    Q_INVOKABLE bool open(const QUrl &file);

Q_SIGNALS:
    void changed();
    void commandsChanged();

private:
    struct Totals {
        api::TraceRecord process;
        double cpuMs = 0;
        double ioBytes = 0;
        double networkBytes = 0;
    };

    void clear() override;
    void load(session::Client &client) override;
    void receive(const QByteArray &bytes);
    void add(const api::TraceFrame &frame);

    std::unique_ptr<session::ByteStream> m_stream;
    api::JsonLineReader m_reader;
    QList<std::pair<qint64, QByteArray>> m_recorded; ///< the time and the line of each frame
    qsizetype m_recordedBytes = 0;
    QMap<int, Totals> m_totals; ///< by PID
    qint64 m_intervalMs = 0;    ///< that the totals cover
    QVariantList m_commands;
    QVariantMap m_unavailable;
    qint64 m_lost = 0;
    bool m_isFile = false;
};

} // namespace qd::models
