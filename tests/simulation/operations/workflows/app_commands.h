// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "shared/protocol/application/definition.h"
#include "tests/simulation/operations/workflows/app_model.h"
#include "tests/simulation/operations/workflows/app_session.h"

/// Every command that changes the application "blog". They run the product's client.
namespace qd::opsim::apps {

/// The Compose file. A renamed service keeps its role as a prefix.
struct Project {
    QString db = "db";
    QString web = "web";
    QString mode = "mode-0";
    QString password = "secret-0";
    bool declaresDomain = true;

    QString text() const;
};

/// The user: their files and session, and what they remember.
struct User {
    AppSession session;
    Model model;
    Project project;
    View seen;       ///< before the command
    Promise promise; ///< of the command
    int edits = 0;
    bool hasRemoved = false;
    bool hasRenamedDb = false;
    /// It has deleted volumes while nothing was deployed. The trash lists those as plain claims.
    bool hasDeletedBareClaims = false;
    std::optional<definition::Definition> exported;
    QStringList exportedVersion;
    QMap<int, QStringList> versions; ///< View::version(), by revision
    QMap<QString, int> backups;      ///< by ID, the last token before each
    QSet<QString> tasks;
    QSet<QString> removedTasks; ///< those that the last removal has taken to the trash
};

struct CommandKind {
    QString name;
    int weight;
    /// Those that the product is expected to carry out now.
    QStringList (*variants)(const User &user);
    /// Fills in the promise.
    Task<> (*run)(User *user, QString variant);
};

const QList<CommandKind> &commandKinds();
/// As `qdctl app OPERATION blog/blog`.
Task<QJsonObject> callApp(User *user, QString operation, QJsonObject request = {});

} // namespace qd::opsim::apps
