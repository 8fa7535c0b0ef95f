// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "agent/containers/images/engine/documents.h"
#include "agent/containers/native/blocking.h"
#include "agent/containers/rkt/engine/errors.h"
#include "shared/async/task.h"
#include "shared/os/files.h"
#include "shared/os/text_file.h"
#include "shared/protocol/api/wire.h"

#include <QEventLoop>
#include <sys/file.h>

namespace qd::appc {

using nativeruntime::runProgram;
using nativeruntime::writeFile;

inline const QString kRktVersion = QStringLiteral("0.10.0");
inline const QString kDefaultDataDirectory = QStringLiteral("/var/lib/rkt");
/// Pods share the bridge and the addresses of the agent that has this runtime directory.
inline const QString kAgentRunDirectory = QStringLiteral("/run/quarterdeck");

/// The global options.
struct Settings {
    QString dataDirectory = kDefaultDataDirectory;
    QString localConfig = QStringLiteral("/etc/rkt");
    QString systemConfig = QStringLiteral("/usr/lib/rkt");
    bool debug = false;
    bool skipsSignature = false;
    bool skipsTls = false;
    bool skipsName = false;
    bool allowsHttp = false; ///< for discovery and keys
    bool trustsKeysFromHttps = false;
};

/// One line on standard output, or on standard error.
void printLine(const QString &line);
void printNote(const QString &line);
void printWarnings(const QStringList &warnings);

/// Makes the agent reload the pods and images.
void notifyAgent();

/// A private directory below `parent` that is removed with its last reference.
using Scratch = std::shared_ptr<const QString>;
Result<Scratch> makeScratch(const QString &parent);

/// Opens a directory and calls flock(). Error code::conflict: LOCK_NB did not get the lock.
Result<FileDescriptor> lockDirectory(const QString &path, int operation);
QStringList directoryEntries(const QString &path);

/// Runs a task to its end in a local event loop. Not for the agent.
template <class T>
Result<T> runToEnd(Task<T> task)
{
    QEventLoop loop;
    Result<T> outcome = fail(code::cancelled, "cancelled");
    bool isDone = false;
    std::move(task).spawn(&loop, [&](const Result<T> &result) {
        outcome = result;
        isDone = true;
        loop.quit();
    });
    if (!isDone)
        loop.exec();
    return outcome;
}

/// Fails if the record's version is not in the range 1 to `maxVersion`.
Result<QCborMap> readRecordFile(const QString &path, int maxVersion);
QByteArray recordJson(const QCborMap &record);

} // namespace qd::appc
