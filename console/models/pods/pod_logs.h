// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/models/common/log_window.h"
#include "console/models/pods/object_details.h"
#include "shared/base/single_shot_timer.h"

namespace qd::models {

/// Follows the containers of the selected pod or workload, merged by time. New pods and restarted
/// containers join as they appear.
class PodLogs : public QObject {
    Q_OBJECT
    QML_ELEMENT
    /// Null while nothing is to be followed.
    Q_PROPERTY(qd::models::ObjectDetails *details READ details WRITE setDetails NOTIFY changed)
    /// The previous run of each container, instead of the current one.
    Q_PROPERTY(bool previous MEMBER m_previous WRITE setPrevious NOTIFY changed)
    Q_PROPERTY(qd::models::LogWindow *lines READ lines CONSTANT)
    Q_PROPERTY(bool loading MEMBER m_loading NOTIFY changed)
    /// The logs that cannot be read or are left out.
    Q_PROPERTY(QStringList problems READ problems NOTIFY changed)
public:
    static constexpr qsizetype kMaxStreams = 40;
    /// A longer line is split.
    static constexpr qsizetype kMaxLineBytes = 8 * 1024;

    explicit PodLogs(QObject *parent = nullptr);
    ~PodLogs() override;

    ObjectDetails *details() const { return m_details; }
    void setDetails(ObjectDetails *details);
    void setPrevious(bool previous);
    LogWindow *lines() { return &m_lines; }
    QStringList problems() const;
    Q_INVOKABLE void reload();
    /// The lines that match the filter.
    Q_INVOKABLE QString text() const;

Q_SIGNALS:
    void changed();
    void cleared();

private:
    /// One run of one container.
    struct Source {
        std::unique_ptr<kubeclient::Stream> stream; ///< null once it has ended
        QString container;
        QString label;
        QByteArray partial;
        QDateTime lastTime;
        QString error;
        bool hasResponded = false;
    };

    void follow();
    void open(Source &source, const QJsonObject &pod);
    void append(Source &source, const QByteArray &bytes);
    void flush();

    QPointer<ObjectDetails> m_details;
    LogWindow m_lines{this};
    std::map<QString, Source> m_sources;
    QList<JournalLine> m_unsorted;
    SingleShotTimer m_mergeTimer;
    QString m_uid;
    int m_waitedMs = 0;
    bool m_previous = false;
    bool m_loading = false;
    bool m_isTruncated = false;
};

} // namespace qd::models
