// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/cluster/control/event_sink.h"
#include "agent/containers/images/interfaces.h"

#include <QElapsedTimer>

namespace qd::images {

inline const QString kNativeRuntime = QStringLiteral("native");
inline const QString kDockerRuntime = QStringLiteral("docker");

class Transfer;

/// The pulls, imports and copies in progress on this node, and those that failed recently.
class Transfers : public QObject {
    Q_OBJECT
public:
    explicit Transfers(control::EventSink &events)
        : m_events(events)
    {
    }

    QList<Image> active() const;
    QList<Image> failed() const { return m_failed.values(); }
    void forgetFailure(const QString &runtime, const QString &name);

Q_SIGNALS:
    void changed();
    void progressed(const qd::Image &row);

private:
    friend class Transfer;
    void addFailure(const Image &row);

    control::EventSink &m_events;
    QList<const Transfer *> m_active;
    QMap<QString, Image> m_failed;
};

/// One row of Transfers, for as long as this object exists.
class Transfer {
public:
    Transfer(
        Transfers &all, const QString &runtime, const QString &name, Image::State state,
        ProgressHandler handler = {});
    ~Transfer();
    Q_DISABLE_COPY_MOVE(Transfer)

    const Image &row() const { return m_row; }
    void rename(const QString &name) { m_row.name = name; }
    /// Updates with the same message are reported at most five times a second.
    void report(const QString &message, qint64 doneBytes = 0, qint64 totalBytes = 0);

    /// Passes the result through. An error gets `what` as its context and leaves a failed row.
    template <class T>
    Result<T> finish(const Result<T> &result, const QString &what)
    {
        if (!result)
            return fail(recordFailure(result.error().during(what)));
        m_all.forgetFailure(m_row.runtime, m_row.name);
        return result;
    }

private:
    Error recordFailure(const Error &error);

    Transfers &m_all;
    Image m_row;
    ProgressHandler m_handler;
    QElapsedTimer m_sinceReport;
};

} // namespace qd::images
