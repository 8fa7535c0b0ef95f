// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/net/rpc/serve.h"
#include "shared/protocol/api/methods/journal.h"
#include "shared/protocol/model/journal_query.h"

#include <QThread>

namespace qd::control {

/// journal.* of the control protocol: this node's own journal. Who wants several asks each node
/// (console/journal). Journals are read in a thread of their own: a search over a million entries
/// holds up neither raft nor the store.
class JournalMethods : public QObject {
    Q_OBJECT
public:
    /// `folder` holds this machine's journal files.
    /// `writerSocket` accepts rotation requests; empty: journald's socket.
    explicit JournalMethods(QString folder, QString writerSocket = {}, QObject *parent = nullptr);
    ~JournalMethods() override;

    void addTo(rpc::Methods &methods);
    qsizetype openStreams() const { return qsizetype(m_open.size()); }

private:
    class Log;
    using Answer = Result<QCborMap>;
    void read(const rpc::CallOf<api::kJournalRead> &call);
    void forget(Log *log);
    void vacuum(const rpc::CallOf<api::kJournalVacuum> &call);
    /// Runs it where journals are read, and answers with its result.
    void ask(const rpc::CallPtr &call, const std::function<Answer()> &question);
    template <class Request, class Reply, class Query>
    void ask(const rpc::TypedCall<Request, Reply> &call, Query query);

    const QString m_folder;
    const QString m_writerSocket;
    QThread m_thread;
    QObject *const m_desk; ///< lives in the thread, and ends with it
    std::vector<std::unique_ptr<Log>> m_open;
    QHash<int, rpc::CallPtr> m_asked;
    int m_nextAsked = 0;
};

} // namespace qd::control
