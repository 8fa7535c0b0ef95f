// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/async.h"
#include "agent/containers/images/interfaces.h"
#include "shared/net/rpc/stream.h"

namespace qd::images {

class Transfer;

/// The stream of image.pull or image.import. It deletes itself when the stream ends, which cancels
/// its task.
class ProgressStream : public QObject {
    Q_OBJECT
public:
    ProgressStream(std::shared_ptr<rpc::Stream> stream, QObject *parent);
    ~ProgressStream() override;

    /// The task's result is the last line, or the stream's error.
    void run(Task<api::ImageProgress> task);
    void report(const api::ImageProgress &progress);
    /// Writes exactly `sizeBytes` of the caller's data to a file, at the pace of the disk.
    Task<> receive(QString path, qint64 sizeBytes, Transfer *transfer);

private:
    std::shared_ptr<rpc::Stream> m_stream;
    QByteArray m_input; ///< bounded by the stream's credit
    Notifier m_inputArrived;
    TaskHandle m_task;
};

} // namespace qd::images
