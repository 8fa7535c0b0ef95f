// SPDX-License-Identifier: GPL-3.0-or-later
#include "unit_home.h"

#include "console/client/api/unit_edit.h"
#include "shared/async/while_alive.h"
#include "shared/formats/unitfile/unit_file.h"

namespace qd::models {
namespace {

class ClusterHome final : public UnitHome {
public:
    explicit ClusterHome(session::Client &client)
        : m_client(client)
    {
    }
    void read(QObject *who, const QString &name, Read done) override
    {
        api().unitCat(name).then(
            whileAlive(who, [name, done](const Result<session::UnitSource> &unit) {
                done(
                    unit ? Result<KeptText>(KeptText{name, unit->text, {}, unit->hash, {}})
                         : fail(unit.error()));
            }));
    }
    void write(
        QObject *who, const QString &name, const QString &text, const KeptText &over, bool isNew,
        Written done) override
    {
        api()
            .unitSubmit(name, text, !isNew, over.sum)
            .then(whileAlive(who, [done](const Result<Unit> &unit) {
                done(unit ? Result<void>() : fail(unit.error()));
            }));
    }
    void check(QObject *who, const QString &name, const QString &text, Checked done) override
    {
        api().unitCheck(name, text).then(whileAlive(who, done));
    }

private:
    session::ClusterApi api() { return session::ClusterApi(m_client); }
    session::Client &m_client;
};

/// A drop-in without an option and without a remark is as good as none.
bool saysNothing(const QString &text)
{
    const bool hasRemark = text.contains(u'#') || text.contains(u';');
    return !hasRemark && unitfile::parse(text.toUtf8()).options.isEmpty();
}

class NodeHome final : public UnitHome {
public:
    NodeHome(session::Client &client, const QString &nodeId, bool full)
        : m_api(client, nodeId)
        , m_full(full)
    {
    }
    void read(QObject *who, const QString &name, Read done) override
    {
        m_api.files(name).then(whileAlive(
            who,
            [full = m_full, kept = m_files, done](const Result<session::NodeUnitFiles> &files) {
                if (!files)
                    return done(fail(files.error()));
                *kept = files->files;
                const UnitText &own = full ? files->ownFile : files->ownDropIn;
                KeptText out{files->name, own.text, own.path, own.sum, files->files};
                // What is shipped is the beginning of one's own.
                if (full && own.sum.isEmpty() && !kept->isEmpty())
                    out.text = kept->first().text;
                done(out);
            }));
    }
    void write(
        QObject *who, const QString &name, const QString &text, const KeptText &over, bool,
        Written done) override
    {
        const bool isEmpty = !m_full && saysNothing(text);
        m_api.save({name, m_full, isEmpty ? QString() : text, over.sum, true})
            .then(whileAlive(who, [done](const Result<UnitText> &file) {
                done(file ? Result<void>() : fail(file.error()));
            }));
    }
    /// As the agent would, but at once: the rules are shared.
    void check(QObject *, const QString &name, const QString &text, Checked done) override
    {
        done(session::checkEdit(name, text, m_full, *m_files));
    }

private:
    session::NodeUnitsApi m_api;
    bool m_full;
    /// As read last; an answer may come when this is gone.
    std::shared_ptr<QList<UnitText>> m_files = std::make_shared<QList<UnitText>>();
};

} // namespace

std::unique_ptr<UnitHome> clusterHome(session::Client &client)
{
    return std::make_unique<ClusterHome>(client);
}

std::unique_ptr<UnitHome> nodeHome(session::Client &client, const QString &nodeId, bool full)
{
    return std::make_unique<NodeHome>(client, nodeId, full);
}

} // namespace qd::models
