// SPDX-License-Identifier: GPL-3.0-or-later
#include "agent/network/balancer/commands.h"
#include "agent/network/balancer/confd_target.h"
#include "agent/network/balancer/etcd_keys.h"
#include "shared/os/text_file.h"

#include <QCoreApplication>
#include <QDirIterator>
#include <QProcessEnvironment>
#include <QTimer>

namespace qd::balancer {
namespace {

constexpr std::chrono::seconds kConfdRetry(2);

const QList<Flag> kConfdFlags = {
    {"backend", "NAME", "etcd (default) or env"},
    {"node", "URL", "an etcd endpoint; repeatable (default: as etcdctl)"},
    {"confdir", "DIR", "holds conf.d and templates (default /etc/confd)"},
    {"config-file", "FILE", "these flags in TOML (default /etc/confd/confd.toml)"},
    {"prefix", "KEY", "goes before every key, in place of a resource's prefix"},
    {"watch", nullptr, "render when a key changes"},
    {"interval", "SECONDS", "without -watch, render this often (default 600)"},
    {"onetime", nullptr, "render once and exit"},
    {"noop", nullptr, "only report which files would change"},
    {"sync-only", nullptr, "do not run check_cmd and reload_cmd"},
    {"keep-stage-file", nullptr, "keep a file that fails its check"},
    {"scheme", "http|https", "for endpoints that have none"},
    {"client-cert", "FILE", "the client's certificate"},
    {"client-key", "FILE", "its key"},
    {"client-ca-keys", "FILE", "the authorities to trust"},
    {"basic-auth", nullptr, "implied by -username"},
    {"username", "NAME", "an etcd user"},
    {"password", "PASSWORD", "that user's password"},
    {"log-level", "LEVEL", "debug, info (default), warn or error"},
    {"debug", nullptr, "as -log-level debug"},
    {"verbose", nullptr, "as -log-level info"},
    {"quiet", nullptr, "as -log-level error"},
    {"version", nullptr, "print the version"}};

QString joinKeys(const QString &prefix, const QString &key)
{
    return u'/' + QDir::cleanPath(prefix + u'/' + key).split(u'/', Qt::SkipEmptyParts).join(u'/');
}

/// MYAPP_DATABASE_URL is the key /myapp/database/url.
KeyValues environmentValues(const QString &key)
{
    const QString wanted = key.mid(1).toUpper().replace(u'/', u'_');
    const QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    KeyValues out;
    for (const QString &name : environment.keys()) {
        if (name.startsWith(wanted))
            out.insert(u'/' + name.toLower().replace(u'_', u'/'), environment.value(name));
    }
    return out;
}

class Confd : public QObject {
public:
    Result<void> configure(const Flags &given)
    {
        const QString file = given.text("config-file", "/etc/confd/confd.toml");
        if (given.contains("config-file") || QFile::exists(file)) {
            const auto settings = parseFile(
                file, [](const QByteArray &text) { return parseConfdSettings(text, kConfdFlags); });
            QD_TRY(settings);
            m_flags = *settings;
        }
        m_flags.insert(given);
        QD_TRY_ASSIGN(interval, m_flags.number("interval", 600, 1, 2'000'000));
        m_interval = std::chrono::seconds(*interval);
        return m_log
            .setLevel(m_flags.text(
                "log-level", m_flags.isOn("debug")   ? "debug"
                             : m_flags.isOn("quiet") ? "error"
                                                     : "info"))
            .and_then([this] { return chooseBackend(); })
            .and_then([this] { return loadResources(); });
    }

    void start()
    {
        if (m_flags.isOn("onetime"))
            return void(runOnce().spawn(
                this, [](const Result<void> &done) { QCoreApplication::exit(done ? 0 : 1); }));
        for (const TemplateResource &resource : std::as_const(m_resources))
            follow(resource).spawn(this, ignore);
    }

    Result<void> logged(Result<void> outcome) const
    {
        if (!outcome)
            m_log.write(Severity::Error, outcome.error().text());
        return outcome;
    }

private:
    template <class Parse>
    static std::invoke_result_t<Parse, QByteArray> parseFile(const QString &path, Parse parse)
    {
        return readTextFile(path, kMaxConfigFileBytes).and_then([&](const QByteArray &text) {
            return parse(text).map_error([&](const Error &why) { return why.during(path); });
        });
    }

    Result<void> chooseBackend()
    {
        const QString backend = m_flags.text("backend", "etcd");
        if (backend == u"env" && m_flags.isOn("watch"))
            return fail(code::badInput, "-watch is not supported for the backend env");
        if (backend == u"env")
            return {};
        if (backend != u"etcd")
            return fail(
                code::unsupported,
                QStringLiteral("the backend \"%1\" is not supported; use etcd or env")
                    .arg(backend));
        const QString user = m_flags.text("username");
        return EtcdKeys::create({m_flags.value("node"),
                                 m_flags.text("scheme", "http"),
                                 {m_flags.text("client-cert"), m_flags.text("client-key"),
                                  m_flags.text("client-ca-keys")},
                                 user.isEmpty() ? user : user + u':' + m_flags.text("password")})
            .map([this](EtcdKeys etcd) { m_etcd = std::move(etcd); });
    }

    Result<void> loadResources()
    {
        const QDir root(m_flags.text("confdir", "/etc/confd"));
        QStringList paths;
        for (QDirIterator files(
                 root.filePath("conf.d"), {"*toml"}, QDir::Files, QDirIterator::Subdirectories);
             files.hasNext();)
            paths.append(files.next());
        if (paths.isEmpty())
            return fail(
                code::notFound, "no template resources (*.toml) in " + root.filePath("conf.d"));
        paths.sort();
        for (const QString &path : std::as_const(paths)) {
            auto resource = parseFile(path, parseTemplateResource);
            QD_TRY(resource);
            const QString prefix = joinKeys(m_flags.text("prefix"), {});
            resource->prefix = prefix != u"/" ? prefix : joinKeys(resource->prefix, {});
            resource->source = QDir(root.filePath("templates")).filePath(resource->source);
            for (QString &key : resource->keys)
                key = joinKeys(resource->prefix, key);
            m_resources.append(*resource);
        }
        return {};
    }

    /// The index is that of the first read, so that a watch from it misses nothing.
    Task<EtcdKeys::Listing> fetch(TemplateResource resource)
    {
        EtcdKeys::Listing out;
        for (const QString &key : std::as_const(resource.keys)) {
            Result<EtcdKeys::Listing> listing;
            if (m_etcd)
                listing = co_await m_etcd->list(key);
            else
                listing = EtcdKeys::Listing{environmentValues(key), true};
            if (listing && !listing->exists)
                listing = fail(code::notFound, "100: Key not found (" + key + u')');
            QD_CO_TRY(listing);
            if (!std::exchange(out.exists, true))
                out.index = listing->index;
            for (auto each = listing->values.cbegin(); each != listing->values.cend(); ++each)
                out.values.insert(joinKeys({}, each.key().mid(resource.prefix.size())), *each);
        }
        co_return out;
    }

    Result<void> sync(const TemplateResource &resource, const Result<EtcdKeys::Listing> &listing)
    {
        const SyncOptions options{
            m_flags.isOn("noop"), m_flags.isOn("sync-only"), m_flags.isOn("keep-stage-file")};
        return logged(listing.and_then([&](const EtcdKeys::Listing &found) {
            return syncTarget(resource, found.values, options, m_log);
        }));
    }

    Task<> runOnce()
    {
        Result<void> outcome;
        for (const TemplateResource &resource : std::as_const(m_resources)) {
            const auto listing = co_await fetch(resource);
            if (const auto synced = sync(resource, listing); !synced)
                outcome = synced;
        }
        co_return outcome;
    }

    Task<> follow(TemplateResource resource)
    {
        for (;;) {
            const auto listing = co_await fetch(resource);
            ignore(sync(resource, listing)); // it has logged the error
            if (!m_flags.isOn("watch")) {
                co_await sleepFor(listing ? m_interval : std::min(m_interval, kConfdRetry));
            } else if (!listing) {
                co_await sleepFor(kConfdRetry);
            } else {
                const auto changed = co_await m_etcd->nextChange(resource.keys, listing->index);
                if (!logged(changed))
                    co_await sleepFor(kConfdRetry);
            }
        }
    }

    Flags m_flags;
    CommandLog m_log;
    std::chrono::seconds m_interval{};
    std::optional<EtcdKeys> m_etcd; ///< unset: the backend env
    QList<TemplateResource> m_resources;
};

} // namespace

int runConfd(const QStringList &arguments)
{
    Confd confd;
    const auto flags = Flags::parse(arguments, kConfdFlags);
    if (!flags) {
        std::fprintf(
            stderr, "%s\nRun confd -h for the flags.\n", qUtf8Printable(flags.error().text()));
        return 2;
    }
    if (flags->isOn("help"))
        printHelp(
            "Usage: confd [FLAGS]\n\nRenders configuration files from keys in the store.",
            kConfdFlags);
    else if (flags->isOn("version"))
        std::puts("confd (Quarterdeck " QD_VERSION ")");
    if (flags->isOn("help") || flags->isOn("version"))
        return 0;
    if (!confd.logged(confd.configure(*flags)))
        return 1;
    QTimer::singleShot(0, &confd, &Confd::start);
    return QCoreApplication::exec();
}

} // namespace qd::balancer
