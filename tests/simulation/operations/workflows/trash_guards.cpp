// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/host/trash/item_files.h"
#include "agent/operations/backup/service.h"
#include "agent/operations/trash/engine/entries.h"
#include "agent/operations/trash/service.h"
#include "agent/operations/volumes/volumes.h"
#include "shared/protocol/api/methods/applications.h"
#include "shared/protocol/api/methods/backup.h"
#include "shared/protocol/api/methods/trash.h"
#include "tests/simulation/operations/network.h"
#include "tests/simulation/operations/scenario.h"
#include "tests/simulation/operations/workflows/data_commands.h"
#include "tests/simulation/operations/workflows/data_tools.h"
#include "tests/simulation/operations/workflows/deployments.h"

#include <QFileInfo>

/// What the trash keeps, whatever else its users and its nodes do meanwhile.
namespace qd::opsim {
namespace {

using namespace std::chrono_literals;

/// Begins with the blog and one backup. No token may leave the disks.
class TrashScenario : public Scenario {
protected:
    static QString uidInBlog(kube::Kind kind, const QString &name)
    {
        return kube::stringAt(inBlog(kind, name), "metadata.uid");
    }

    static bool isInTrash(const QString &uid)
    {
        return world().log.truth.getLocal({trash::kObjectRoot + u'/' + uid}).has_value();
    }

    /// Ends when both volumes are in the trash, and have been measured.
    static Task<> deleteApplication()
    {
        const QList<kube::Key> keys{
            {kube::Kind::Deployment, "blog", "web"},
            trash::claimNamed("blog/db"),
            trash::claimNamed("blog/files")};
        for (const kube::Key &key : keys)
            QD_CO_TRY(co_await deleteObject(key));
        auto released = until([] { return world().objects().all(kube::kinds::kVolume).empty(); });
        QD_CO_TRY(co_await released);
        co_await sleepFor(5s);
        co_return {};
    }

    Tokens m_tokens;

private:
    void extend(Agent &agent) override
    {
        agent.use(volumes::start);
        agent.use(trash::start);
        agent.use(backup::start);
        serveDeployments(agent);
    }

    Task<> prepare() override
    {
        installDataTools();
        g_containerProgram = std::bind_front(&Tokens::write, &m_tokens);
        return installBlog(false);
    }

    void check() override { expect(m_tokens.firstDestroyed() == 0, "unique data was destroyed"); }
};

class TrashedObjects final : public TrashScenario {
    static Task<QString> createLogin(QByteArray word)
    {
        QD_CO_TRY(co_await createObjects(
            "{apiVersion: v1, kind: ConfigMap, metadata: {namespace: blog, name: login}, "
            "data: {word: " +
            word + "}}"));
        co_return uidInBlog(kube::Kind::ConfigMap, "login");
    }
    static QString loginWord()
    {
        return kube::stringAt(inBlog(kube::Kind::ConfigMap, "login"), "data.word");
    }

    static Task<> restoreBesideANamesake()
    {
        const kube::Key login{kube::Kind::ConfigMap, "blog", "login"};
        QD_CO_TRY_ASSIGN(first, co_await createLogin("old"));
        QD_CO_TRY(co_await deleteObject(login));
        QD_CO_TRY_ASSIGN(second, co_await createLogin("new"));
        api::TrashRestore request{"blog/login"};
        QD_CO_TRY(co_await command(api::kTrashRestore, request));
        expect(loginWord() == u"new", "an object was replaced without a request");
        expect(isInTrash(*first), "an object has left the trash without being restored");
        request.replace = true;
        QD_CO_TRY(co_await command(api::kTrashRestore, request));
        expect(loginWord() == u"old", "an object was not replaced");
        expect(isInTrash(*second), "a replaced object is not in the trash");
        co_return {};
    }

    static Task<> emptyBesideAClaimInUse()
    {
        const QString uid = uidInBlog(kube::kinds::kClaim, "db");
        QD_CO_TRY(co_await deleteObject(trash::claimNamed("blog/db")));
        const api::TrashEmpty all{.all = true};
        const auto emptied = co_await command(api::kTrashEmpty, all);
        expect(!emptied && isInTrash(uid), "an entry was erased before its data arrived");
        const api::TrashRestore keep{"blog/db"};
        QD_CO_TRY(co_await command(api::kTrashRestore, keep));
        co_return {};
    }

    Task<> run() override
    {
        QD_CO_TRY(co_await restoreBesideANamesake());
        co_return co_await emptyBesideAClaimInUse();
    }
};

class TrashedFiles final : public TrashScenario {
    static Task<> pressNode(Agent *agent)
    {
        agent->process.clockErrorMs = 2'000 * trash::kRetentionSeconds;
        QD_CO_TRY_ASSIGN(expired, co_await agent->trash.publish());
        agent->process.clockErrorMs = 0;
        expect(expired->isEmpty(), "one wrong clock has expired an item");
        QD_CO_TRY(co_await agent->trash.purgeMovedCopies("the test needs room"));
        QD_CO_TRY(co_await agent->trash.freeSpace(agent->config.paths.state)); // it only warns
        co_return {};
    }

    Task<> restoreHalfABackup()
    {
        for (Machine &machine : world().machines)
            machine.breaksCopies = true;
        const api::BackupRestore request{.name = "blog/db", .replace = true};
        const auto restored = co_await command(api::kBackupRestore, request);
        expect(!restored && m_tokens.displaced().isEmpty(), "a partial download was installed");
        co_return {};
    }

    Task<> run() override
    {
        const int node = containers().first().kernel->node;
        QD_CO_TRY(co_await restoreHalfABackup());
        QD_CO_TRY(co_await deleteApplication());
        co_return co_await onNode(node, pressNode);
    }
};

/// A user has mounted an item of the trash, to look at its files.
class MountedItem final : public TrashScenario {
    static Task<> disturbItem(Agent *agent)
    {
        const QString state = agent->config.paths.state;
        const QList<trash::Item> items = trash::loadItems(state).items;
        expect(!items.isEmpty(), "the trash has no data");
        const trash::Item &item = items.first();
        const QString place = state + u'/' + trash::locationOf(item);
        containers().first().mounts.append({item.name, item.volume, {}, place});
        const auto purged = co_await agent->trash.purge(item.id, "the trash was emptied");
        expect(!purged && QFileInfo::exists(place), "a mounted item was erased");
        const auto taken = co_await agent->trash.take(item.id, state + "/taken");
        expect(!taken && QFileInfo::exists(place), "a mounted item was moved");
        containers().first().mounts.removeLast();
        co_return {};
    }

    Task<> run() override
    {
        const api::AppVolumes volumes{"blog", {"db"}};
        QD_CO_TRY(co_await command(api::kAppRestore, volumes));
        auto running = until([] { return pendingDataWork().isEmpty() && !containers().isEmpty(); });
        QD_CO_TRY(co_await running);
        g_containerProgram = [](const Container &) {}; // it only reads from now on
        co_return co_await onNode(containers().first().kernel->node, disturbItem);
    }
};

enum class Restored { Entry, ClaimOfAnEntry, DisplacedVolumes };

/// One user empties the trash while another's restore waits for the deletion of its namespace.
template <Restored What>
class EmptyDuringRestore final : public TrashScenario {
    static Task<> removeFinalizer(Agent *agent)
    {
        const kube::Key slow{kube::Kind::ConfigMap, "blog", "slow"};
        const kube::Mutation release = [](QJsonObject &json) {
            kube::removeAt(json, "metadata.finalizers");
            return Result<void>();
        };
        QD_CO_TRY(co_await agent->api->mutate(slow, uidInBlog(slow.kind, slow.name), release));
        co_return {};
    }

    /// Returns the name to restore.
    static Task<QString> fillTrash()
    {
        if (What != Restored::DisplacedVolumes) {
            QD_CO_TRY(co_await deleteApplication());
            co_return QString(What == Restored::Entry ? "blog/web" : "blog/files");
        }
        co_await sleepFor(5s); // for writes that the backup lacks
        const api::AppVolumes volumes{"blog", {"db", "files"}};
        QD_CO_TRY_ASSIGN(reply, co_await command(api::kAppRestore, volumes));
        QD_CO_TRY_ASSIGN(backup, api::fromCbor<Backup>(*reply));
        co_return backup->message.section(u' ', -2, -2); // "... trash restore ID --replace"
    }

    Task<> run() override
    {
        const kube::Key blog{kube::Kind::Namespace, {}, "blog"};
        QD_CO_TRY_ASSIGN(name, co_await fillTrash());
        const QList<int> wanted = m_tokens.displaced();
        expect(!wanted.isEmpty(), "the trash has no unique data");
        co_await sleepFor(std::chrono::milliseconds(trash::kMaxGapMs)); // for separate entries
        QD_CO_TRY(co_await createObjects(
            "{apiVersion: v1, kind: ConfigMap, "
            "metadata: {namespace: blog, name: slow, finalizers: [example.com/slow]}}"));
        QD_CO_TRY(co_await deleteObject(blog));

        const api::TrashRestore request{*name};
        command(api::kTrashRestore, request).spawn(&m_user, [this](const Result<QCborMap> &reply) {
            m_restored = reply;
        });
        co_await sleepFor(3s);
        expect(!m_restored, "the restore has not waited");
        const api::TrashEmpty all{.all = true};
        const auto emptied = co_await command(api::kTrashEmpty, all);
        expect(!emptied, "the user was not told that entries stay");

        QD_CO_TRY(co_await onNode(world().log.leader(), removeFinalizer));
        auto ended = until([this] { return m_restored.has_value(); });
        QD_CO_TRY(co_await ended);
        QD_CO_TRY(*m_restored);
        for (const int token : m_tokens.displaced())
            expect(
                !wanted.contains(token) || m_tokens.claimOf(token) != u"blog/files",
                "the data has not come back");
        co_return {};
    }

    std::optional<Result<QCborMap>> m_restored;
    QObject m_user;
};

const bool kHasTrashedObjects = addScenario<TrashedObjects>("trash-guards-objects");
const bool kHasTrashedFiles = addScenario<TrashedFiles>("trash-guards-files");
const bool kHasMountedItem = addScenario<MountedItem>("trash-guards-mount");
const bool kHasEmptyBesideEntry =
    addScenario<EmptyDuringRestore<Restored::Entry>>("trash-guards-entry");
const bool kHasEmptyBesidePart =
    addScenario<EmptyDuringRestore<Restored::ClaimOfAnEntry>>("trash-guards-part");
const bool kHasEmptyBesideUndo =
    addScenario<EmptyDuringRestore<Restored::DisplacedVolumes>>("trash-guards-undo");

} // namespace
} // namespace qd::opsim
