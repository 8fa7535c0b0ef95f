// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/base/result.h"

#include <QStringList>
#include <optional>

/// The messages of Omaha v3, as update_engine and its servers exchange them. Pure.
namespace qd::update::omaha {

inline constexpr qint64 kMaxMessageBytes = 1 << 20;
inline constexpr int kMaxDepth = 16;
inline constexpr int kMaxElements = 1024;
inline const QString kAppId = QStringLiteral("{e96281a6-d1af-4bde-9a0a-97b76e56dc57}");

inline constexpr int kEventUpdateComplete = 3;
inline constexpr int kEventDownloadStarted = 13;
inline constexpr int kEventDownloadFinished = 14;
inline constexpr int kResultError = 0;
inline constexpr int kResultSuccess = 1;       ///< with kEventUpdateComplete: staged
inline constexpr int kResultSuccessReboot = 2; ///< part of every check
inline constexpr int kResultDeferred = 9;      ///< the client declines what it was offered
/// update_engine's code for a rollback: the staged version did not boot or become healthy.
inline constexpr qint64 kErrorRolledBack = 44;
/// What a worker of 0.5 sends instead.
inline constexpr qint64 kLegacyErrorRolledBack = 54;

struct Event {
    int type = 0;
    int result = 0;
    qint64 errorCode = 0; ///< without the flags in the high bits
    QString previousVersion;
    QString message; ///< extension `_message`

    bool operator==(const Event &) const = default;
};

struct Request {
    QString appId = kAppId;
    QString version;
    QString track;
    QString board;
    QString machineId;
    QString bootId;
    QString oem;
    QString oemVersion;
    QString alephVersion;
    bool isOnDemand = false;
    bool hasPing = false;
    bool hasUpdateCheck = false;
    QList<Event> events;
    QStringList skippedVersions; ///< extension `_skip`: the client will not install these
    QString machineAlias;        ///< MACHINE_ALIAS of update.conf

    bool operator==(const Request &) const = default;
};

/// An OEM or system extension of Flatcar, which is downloaded from the update's codebases.
struct ExtraFile {
    QString name;
    qint64 sizeBytes = 0;
    QByteArray sha256; ///< as raw bytes
    QByteArray sha1;

    bool operator==(const ExtraFile &) const = default;
};

struct Update {
    QString version;
    QStringList codebases; ///< each ends with a slash
    QString packageName;
    qint64 sizeBytes = 0;
    QByteArray sha256;        ///< of the whole file, as raw bytes
    QByteArray sha1;          ///< likewise
    bool isDowngrade = false; ///< extension `_downgrade`: an operator has pinned this version
    QList<ExtraFile> extraFiles;

    bool operator==(const Update &) const = default;
};

struct Response {
    QString appId = kAppId;
    QString appStatus = QStringLiteral("ok");
    QString checkStatus; ///< "ok", "noupdate" or "error-..."; empty: there was no check
    std::optional<Update> update;
    int pollIntervalSeconds = 0;
    QString reason;       ///< extension `_reason`: why there is no update
    QString heldVersion;  ///< extension `_held`: the version that the policy holds back
    bool isFault = false; ///< extension `_fault`: `reason` is something that an operator must fix

    bool operator==(const Response &) const = default;
};

QByteArray encode(const Request &request);
QByteArray encode(const Response &response);
/// Both read only the first `app`. Errors: code::badInput, code::limit, code::unsupported.
Result<Request> parseRequest(const QByteArray &xml);
/// A response whose check status is "ok" has a complete `update`.
Result<Response> parseResponse(const QByteArray &xml);

} // namespace qd::update::omaha
