// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "console/client/api/workload_streams.h"
#include "console/models/common/log_window.h"
#include "console/models/containers/container_detail.h"

#include <array>

namespace qd::models {

/// Follows a container's standard output and standard error.
class ContainerLog : public qd::models::ContainerDetail {
    Q_OBJECT
    QML_ELEMENT
    Q_PROPERTY(qd::models::LogWindow *lines READ lines CONSTANT)
public:
    /// A longer line is split.
    static constexpr qsizetype kMaxLineBytes = 8 * 1024;

    explicit ContainerLog(QObject *parent = nullptr);

    LogWindow *lines() { return &m_lines; }
    /// The lines that match the filter.
    Q_INVOKABLE QString text() const;
    /// Adds a piece of output. An incomplete line is held back until it is complete.
    void append(const QByteArray &bytes, bool isStandardError);

Q_SIGNALS:
    void cleared();

private:
    void clear() override;
    void load(session::Client &client) override;
    void appendLine(QByteArrayView bytes);
    void finish(const Result<std::optional<int>> &result);

    LogWindow m_lines{this};
    std::unique_ptr<session::ContainerStream> m_stream;
    std::array<QByteArray, 2> m_partial; ///< of standard output and of standard error
};

} // namespace qd::models
