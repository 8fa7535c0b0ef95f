// SPDX-License-Identifier: GPL-3.0-or-later
// quarterdeck-cloudinit, also called coreos-cloudinit: applies or checks a node's user-data (ch7
// 5).
#include "agent/host/cloudconfig/accounts.h"
#include "agent/host/cloudconfig/engine_bus.h"
#include "agent/host/cloudconfig/files.h"
#include "agent/host/cloudconfig/first_boot.h"
#include "agent/host/cloudconfig/ignition.h"
#include "agent/host/cloudconfig/node_facts.h"
#include "agent/host/cloudconfig/obstacles.h"
#include "agent/host/cloudconfig/options.h"
#include "agent/host/cloudconfig/preview.h"
#include "shared/base/locale_warning.h"
#include "shared/base/log.h"
#include "shared/base/terminal_filter.h"

#include <QCoreApplication>
#include <cstdio>
#include <sys/stat.h>
#include <unistd.h>

using namespace qd;
using namespace qd::cloudconfig;

namespace {

void say(const QString &line)
{
    printf("%s\n", qPrintable(line));
    (void)fflush(stdout);
}

int refuse(const Error &error, const CloudinitOptions &options)
{
    fprintf(stderr, "Failed to apply cloud-config: %s\n", qPrintable(error.text()));
    return options.ignoreFailure ? 0 : 1;
}

/// Below another root nothing runs: it is only said what would be asked for.
class NoEngine final : public UnitEngine {
public:
    Result<void> reload() override { return {}; }
    Result<void> enable(const QString &, bool) override { return {}; }
    Result<void> disable(const QString &) override { return {}; }
    Result<void> mask(const QString &, bool) override { return {}; }
    Result<void> unmask(const QString &, bool) override { return {}; }
    Result<QString> run(const QString &, const QString &) override
    {
        return QStringLiteral("not done");
    }
    Result<QString> startTransient(const QString &unit, const QStringList &) override
    {
        return run({}, unit);
    }
    Result<QString> startTogether(const QStringList &) override { return run({}, {}); }
};

int tellFindings(const QByteArray &userData)
{
    const QList<Finding> findings = validate(userData);
    for (const Finding &finding : findings)
        say(finding.text());
    return findings.isEmpty() ? 0 : 1;
}

Result<NodeFacts> factsOf(const Metadata &metadata, const CloudinitOptions &options)
{
    auto facts = readNodeFacts(options.root);
    if (!facts)
        return facts;
    const NodeAddresses variables{
        qgetenv("COREOS_PRIVATE_IPV4"), qgetenv("COREOS_PUBLIC_IPV4"),
        qgetenv("COREOS_PRIVATE_IPV6"), qgetenv("COREOS_PUBLIC_IPV6")};
    // During a boot, an earlier stage may have changed the file since the process started.
    facts->addresses = withFallback(
        metadata.addresses, options.boot ? withFallback(facts->addresses, variables)
                                         : withFallback(variables, facts->addresses));
    facts->metadata = metadata;
    return facts;
}

int printPreview(const Fetched &fetched, const CloudinitOptions &options)
{
    auto facts = factsOf(fetched.metadata, options);
    if (!facts)
        return refuse(facts.error(), options);
    facts->unitFiles = readUnitFileNames(options.root);
    const api::CloudConfigPreview result = preview(fetched.userData, *facts);
    for (const api::CloudConfigFinding &each : result.findings)
        say(QStringLiteral("line %1: %2: %3").arg(each.line).arg(each.severity, each.message));
    for (const api::CloudConfigStep &step : result.steps)
        say(QStringLiteral("%1 %2: %3").arg(step.kind, step.target, step.summary));
    return firstError(result) == nullptr ? 0 : 1;
}

/// Also leaves the problems in kProblemsPath.
Result<void> applyOnThisNode(const Plan &plan, const QString &keySet, bool isBootFinished)
{
    QStringList problems;
    const auto sayAndCollect = [&problems](const QString &line) {
        say(line);
        if (line.startsWith(u"warning: ") || line.startsWith(u"error: "))
            problems.append(line);
    };
    EngineBus engine;
    engine.setBootFinished(isBootFinished);
    const auto done = apply(plan, {}, engine, sayAndCollect, keySet);
    if (!done)
        problems.prepend("error: " + done.error().text());
    if (const auto saved = replaceFile({}, kProblemsPath, problems.join(u'\n').toUtf8(), 0600);
        !saved && geteuid() == 0)
        fprintf(stderr, "%s\n", qPrintable(saved.error().text()));
    return done;
}

Result<void> applyPlan(const Plan &plan, const QString &keySet, const CloudinitOptions &options)
{
    const QString &root = options.root;
    if (!root.isEmpty()) {
        NoEngine none;
        return apply(plan, root, none, say, keySet);
    }
    const bool changesSystem =
        !plan.hostName.isEmpty() || !plan.users.isEmpty() || !plan.sshKeys.isEmpty() ||
        !plan.script.isEmpty() || !plan.paths.isEmpty() ||
        std::ranges::count(plan.files, kUpdateConfPath, &FileWrite::path) > 0;
    if (changesSystem && nodeRoot() != NodeRoot::Own)
        return fail(
            code::unsupported,
            QStringLiteral(
                "this local node shares files with the host; hostname, users, SSH keys, "
                "update settings, appends and scripts need a node that booted with user data"));
    return applyOnThisNode(plan, keySet, options.provision);
}

/// Changes nothing until everything is downloaded and nothing is in the way.
Task<> provision(Plan plan, QString keySet, CloudinitOptions options)
{
    QD_CO_TRY_ASSIGN(paths, co_await downloadFragments(plan.paths, options.patienceMs));
    plan.paths = *paths;
    QD_CO_TRY(checkObstacles(plan, options.root));
    co_return options.check ? Result<void>() : applyPlan(plan, keySet, options);
}

Task<> applyIgnition(Fetched fetched, QString sourceSuffix, CloudinitOptions options)
{
    const bool isOnRequest = options.provision || options.check;
    const FirstBoot firstBoot(options.root, sourceSuffix);
    if (!isOnRequest) {
        QD_CO_TRY_ASSIGN(text, userDataText(fetched.userData));
        QD_CO_TRY_ASSIGN(isDue, isLegacyIgnition(*text) ? Result<bool>(false) : firstBoot.begin());
        if (!*isDue) {
            say(QStringLiteral(
                "Only Ignition 3 and Butane apply, and only at a node's first boot"));
            say(QStringLiteral("Detected an Ignition config. Exiting..."));
            co_return {};
        }
    }
    auto plan = planUserData(fetched.userData, {});
    QD_CO_TRY(plan);
    const QString keySet = QStringLiteral("ignition") + sourceSuffix;
    // A later boot would write the failed config over this one.
    const auto superseded =
        options.provision && !options.check ? FirstBoot::pending(options.root) : QList<FirstBoot>();
    if (!superseded.isEmpty())
        plan->remarks.append("warning: this config replaces the one that failed at the first boot");
    QD_CO_TRY(co_await provision(*plan, keySet, options));
    for (const FirstBoot &failed : superseded)
        QD_CO_TRY(failed.finish());
    co_return isOnRequest ? Result<void>() : firstBoot.finish();
}

int applyUserData(const Fetched &fetched, const QString &keySet, const CloudinitOptions &options)
{
    const auto text = userDataText(fetched.userData);
    if (!text)
        return refuse(text.error(), options);
    const UserDataKind kind = kindOf(*text);
    if (kind == UserDataKind::Empty && fetched.metadata == Metadata())
        return 0;
    if (kind == UserDataKind::Unknown) {
        fprintf(stderr, "Failed to parse user-data: %s\n", qPrintable(headerProblem(*text)));
        return options.ignoreFailure ? 0 : 1;
    }
    const auto facts = factsOf(fetched.metadata, options);
    const auto plan = facts ? planUserData(fetched.userData, *facts) : fail(facts.error());
    const auto done = plan.and_then([&](const Plan &steps) {
        return options.check ? checkObstacles(steps, options.root)
                             : applyPlan(steps, keySet, options);
    });
    return done ? 0 : refuse(done.error(), options);
}

int finish(const Result<Fetched> &fetched, const Source &source, const CloudinitOptions &options)
{
    if (fetched && options.validateOnly)
        return tellFindings(fetched->userData);
    if (fetched && options.preview)
        return printPreview(*fetched, options);
    if (fetched)
        return applyUserData(*fetched, options.keySet + source.keySet, options);
    if (fetched.error().code == code::deadline)
        say(fetched.error().message);
    else
        fprintf(
            stderr, "Failed fetching user-data from datasource: %s\n",
            qPrintable(fetched.error().text()));
    return 1;
}

/// Gives the exit status. A source that fails does not prevent the later ones.
Task<int> useSources(CloudinitOptions options)
{
    const FetchProgress progress{
        say, [](const QString &reason) { fprintf(stderr, "%s\n", qPrintable(reason)); }};
    QList<Source> sources;
    if (options.boot)
        sources = bootSources(options.root);
    else
        sources.append({options.sources.firstKey(), options.sources.first()});
    int status = 0;
    for (const Source &source : std::as_const(sources)) {
        if (options.boot)
            say(QStringLiteral("Reading %1").arg(source.location));
        const auto fetched = co_await fetch(source, options.patienceMs, progress);
        const auto text = fetched ? userDataText(fetched->userData) : fail(fetched.error());
        if (text && appliesOnce(kindOf(*text)) && !options.validateOnly && !options.preview) {
            const auto done = co_await applyIgnition(*fetched, source.keySet, options);
            status = std::max(status, done ? 0 : refuse(done.error(), options));
        } else {
            status = std::max(status, finish(fetched, source, options));
        }
    }
    co_return status;
}

/// Reads a line of standard input, without echo on a terminal.
QByteArray readSecret(const char *prompt)
{
    if (isatty(STDIN_FILENO) != 0)
        return getpass(prompt); // NOLINT(concurrency-mt-unsafe): no other thread uses it
    char buffer[1024] = {};
    QByteArray line = fgets(buffer, sizeof buffer, stdin);
    while (line.endsWith('\n') || line.endsWith('\r'))
        line.chop(1);
    return line;
}

int usePassword(const CloudinitOptions &options)
{
    const QByteArray setting = options.checkPassword ? readSecret("Hash: ") : options.salt.toUtf8();
    const QByteArray password = readSecret("Password: ");
    const auto hash = password.isEmpty() ? fail(code::badInput, "The password is empty")
                                         : hashPassword(password, setting);
    if (!hash) {
        fprintf(stderr, "%s\n", qPrintable(hash.error().text()));
        return 1;
    }
    if (options.checkPassword)
        say(*hash == setting ? "The password matches" : "The password does not match");
    else
        say(QString::fromLatin1(*hash));
    return options.checkPassword && *hash != setting ? 1 : 0;
}

} // namespace

int main(int argc, char **argv)
{
    qd::ignoreLocaleWarning();
    filterTerminalOutput();
    umask(0022); // folders on the way are for everybody, whoever calls
    logOnOneLine();
    QCoreApplication app(argc, argv);
    QCoreApplication::setApplicationName(QStringLiteral("coreos-cloudinit"));
    const auto options = parseCloudinitOptions(QCoreApplication::arguments().mid(1));
    if (!options) {
        fprintf(stderr, "%s\n", qPrintable(options.error().text()));
        return 2;
    }
    if (options->help || options->version) {
        printf(
            "%s", options->help ? qPrintable(cloudinitHelp())
                                : "coreos-cloudinit (Quarterdeck) " QD_VERSION "\n");
        return 0;
    }
    if (options->hashPassword || options->checkPassword)
        return usePassword(*options);
    QTimer::singleShot(0, &app, [&] {
        useSources(*options).spawn(
            &app, [](const Result<int> &status) { QCoreApplication::exit(status.value_or(1)); });
    });
    return QCoreApplication::exec();
}
