// SPDX-License-Identifier: GPL-3.0-or-later
// Enabling, masking, presets ... against Debian's systemctl, which does them on the files of a
// folder (`--root`) without any running systemd: the same random acts on two equal trees, and the
// same links, answers and states.
#include "agent/units/bus/unit_files.h"
#include "tests/support/proof.h"

#include <QDir>
#include <QDirIterator>
#include <QFile>
#include <QFileInfo>
#include <QProcess>
#include <QTemporaryDir>
#include <QTest>

using namespace qd::units::bus;

namespace {

const QString kEtc = QStringLiteral("/etc/systemd/system");
const QString kRun = QStringLiteral("/run/systemd/system");
const QString kLib = QStringLiteral("/usr/lib/systemd/system");

/// The same choices for the same seed, so that a failure can be had again.
class Choices {
public:
    explicit Choices(quint64 seed)
        : m_seed(seed)
    {
    }
    quint64 below(quint64 bound)
    {
        m_seed = m_seed * 6364136223846793005ULL + 1442695040888963407ULL;
        return (m_seed >> 33) % bound;
    }
    bool one(quint64 in) { return below(in) == 0; }
    QString of(const QString &words)
    {
        const QStringList all = words.split(u' ');
        return all[qsizetype(below(quint64(all.size())))];
    }

private:
    quint64 m_seed;
};

const QString kUnits =
    QStringLiteral("a.service b.service c.socket d.timer t@.service u@.service m.mount w.target");
const QString kNames =
    kUnits + QStringLiteral(" t@1.service t@dd.service u@2.service n1.service n2.service "
                            "n@.service n@1.service gone.service /opt/x.service x.service");

/// A tree of files below a folder that stands for the root.
using Tree = QMap<QString, QByteArray>;

QByteArray installSection(Choices &choices)
{
    QByteArray out = "[Install]\n";
    const auto maybe = [&](quint64 in, const char *name, const char *words) {
        if (choices.one(in))
            out += QByteArray(name) + '=' + choices.of(QLatin1String(words)).toUtf8() + '\n';
    };
    maybe(2, "WantedBy", "multi-user.target w.target what x@.target");
    maybe(4, "RequiredBy", "w.target multi-user.target");
    maybe(3, "Alias", "n1.service n2.service n@.service n@%i.service n3.socket a.service");
    maybe(4, "Also", "a.service b.service c.socket gone.service t@1.service %p.service");
    maybe(3, "DefaultInstance", "dd 1");
    return out;
}

Tree randomTree(Choices &choices)
{
    Tree out;
    for (const QString &name : kUnits.split(u' ')) {
        const QByteArray body =
            "[Unit]\n" + (choices.one(6) ? QByteArray() : installSection(choices));
        out[kLib + u'/' + name] = body;
        if (choices.one(8))
            out[kEtc + u'/' + name] = "[Unit]\n" + installSection(choices);
        if (choices.one(8) && name != u"b.service" && name != u"w.target")
            out[kEtc + u'/' + name + QStringLiteral(".d/x.conf")] = installSection(choices);
    }
    out[kLib + QStringLiteral("/multi-user.target")] = "[Unit]\n";
    out[QStringLiteral("/opt/x.service")] = "[Unit]\n" + installSection(choices);
    QByteArray presets = "# What is wanted\n";
    for (int i = 0; i < 4; ++i)
        presets += choices.of(QStringLiteral("enable disable")).toUtf8() + ' ' +
                   choices.of(QStringLiteral("a.* b.service *.socket t@.service t@1.service w* x"))
                       .toUtf8() +
                   '\n';
    presets += choices.of(QStringLiteral("disable_* enable_t@.service_1_2 ;_nothing"))
                   .replace(u'_', u' ')
                   .toUtf8();
    out[QStringLiteral("/usr/lib/systemd/system-preset/50-x.preset")] = presets;
    if (choices.one(3))
        out[QStringLiteral("/etc/systemd/system-preset/10-y.preset")] = "disable b.service\n";
    return out;
}

void write(const QString &root, const Tree &tree)
{
    for (const QString &folder : {kEtc, kRun, kLib})
        QDir().mkpath(root + folder);
    for (auto file = tree.cbegin(); file != tree.cend(); ++file) {
        QDir().mkpath(QFileInfo(root + file.key()).path());
        QFile out(root + file.key());
        if (!out.open(QIODevice::WriteOnly) || out.write(*file) != file->size())
            qFatal("cannot write %s", qPrintable(out.fileName()));
    }
}

/// Every link below the root, as `/etc/... -> /usr/...`.
QStringList linksIn(const QString &root)
{
    QStringList out;
    QDirIterator entries(
        root, QDir::AllEntries | QDir::System | QDir::NoDotAndDotDot, QDirIterator::Subdirectories);
    while (entries.hasNext()) {
        const QFileInfo entry(entries.next());
        if (entry.isSymLink())
            out.append(
                entry.filePath().mid(root.size()) + QStringLiteral(" -> ") +
                entry.symLinkTarget().remove(root));
    }
    out.sort();
    return out;
}

/// What only we have, and what only they have; empty when nothing differs.
QByteArray difference(const QStringList &ours, const QStringList &theirs)
{
    QStringList out;
    for (const QString &line : ours) {
        if (!theirs.contains(line))
            out.append(QStringLiteral("ours: ") + line);
    }
    for (const QString &line : theirs) {
        if (!ours.contains(line))
            out.append(QStringLiteral("theirs: ") + line);
    }
    return out.join(u'\n').toUtf8();
}

struct Answer {
    bool done = false;
    QString words;
};

Answer ask(const QString &root, const QStringList &words)
{
    QProcess tool;
    QProcessEnvironment environment = QProcessEnvironment::systemEnvironment();
    environment.insert(QStringLiteral("LC_ALL"), QStringLiteral("C.UTF-8"));
    tool.setProcessEnvironment(environment);
    tool.start(QStringLiteral("systemctl"), QStringList{QStringLiteral("--root=") + root} + words);
    if (!tool.waitForFinished(10'000))
        return {};
    const QByteArray said = tool.readAllStandardOutput() + tool.readAllStandardError();
    return {tool.exitCode() == 0, QString::fromUtf8(said)};
}

/// One act on unit files, in systemctl's words and in ours.
struct Act {
    QString verb;
    QString unit;
    bool runtime = false;
    bool force = false;

    QStringList words() const
    {
        QStringList out{verb};
        if (verb == u"add-wants")
            out.append(QStringLiteral("w.target"));
        if (!verb.startsWith(u"preset-all"))
            out.append(unit);
        if (runtime)
            out.append(QStringLiteral("--runtime"));
        if (force)
            out.append(QStringLiteral("--force"));
        return out;
    }
    bool run(const UnitFiles &files, const QString &root) const
    {
        const QString path = unit.startsWith(u'/') ? root + unit : unit;
        const QStringList units{path};
        using Mode = UnitFiles::PresetMode;
        const QMap<QString, std::function<bool()>> verbs{
            {"enable", [&] { return files.enable(units, runtime, force).has_value(); }},
            {"disable", [&] { return files.disable(units, runtime).has_value(); }},
            {"reenable", [&] { return files.reenable(units, runtime, force).has_value(); }},
            {"mask", [&] { return files.mask(units, runtime, force).has_value(); }},
            {"unmask", [&] { return files.unmask(units, runtime).has_value(); }},
            {"link", [&] { return files.link(units, runtime, force).has_value(); }},
            {"revert", [&] { return files.revert(units).has_value(); }},
            {"preset", [&] { return files.preset(units, Mode::Full, runtime, force).has_value(); }},
            {"preset-all", [&] { return files.presetAll(Mode::Full, runtime, force).has_value(); }},
            {"set-default", [&] { return files.setDefaultTarget(unit, true).has_value(); }},
            {"add-wants", [&] {
                 return files.addDependency(units, "w.target", "Wants", runtime, force).has_value();
             }}};
        return verbs[verb]();
    }
};

Act randomAct(Choices &choices)
{
    Act out;
    out.verb = choices.of(QStringLiteral(
        "enable enable enable disable disable reenable mask unmask link revert preset preset-all "
        "set-default add-wants"));
    out.unit = choices.of(kNames);
    if (out.verb == u"link")
        out.unit = QStringLiteral("/opt/x.service");
    else if (out.verb != u"enable")
        out.unit = out.unit.section(u'/', -1);
    // Its `reenable` forgets instances and drop-ins; `preset-all` unmasks instances.
    if (out.verb == u"reenable" || out.verb == u"mask")
        out.unit = choices.of(QStringLiteral("b.service x.service w.target"));
    out.runtime = choices.one(5) && out.verb != u"revert" && out.verb != u"set-default";
    out.force = choices.one(5) && out.verb != u"revert" && out.verb != u"set-default";
    return out;
}

/// Name, state and preset of every unit file.
QStringList statesBy(const QString &root)
{
    QStringList out;
    for (const QString &line :
         ask(root, {"list-unit-files", "--no-legend", "--no-pager"}).words.split(u'\n')) {
        if (const QStringList row = line.simplified().split(u' '); row.size() == 3)
            out.append(row.join(u' '));
    }
    out.sort();
    return out;
}

QStringList statesBy(const UnitFiles &files)
{
    const Presets presets = files.presets();
    const QStringList none = QStringLiteral("alias static generated transient").split(u' ');
    QStringList out;
    for (const Pair &file : files.list()) {
        const QString name = file.first.section(u'/', -1);
        const QString preset = none.contains(file.second) ? QStringLiteral("-")
                               : presets.wanted(name)     ? QStringLiteral("enabled")
                                                          : QStringLiteral("disabled");
        out.append(name + u' ' + file.second + u' ' + preset);
    }
    out.sort();
    return out;
}

} // namespace

class TestUnitFilesOracle : public QObject {
    Q_OBJECT

private Q_SLOTS:
    void theSameActsLeaveTheSameLinks();
};

void TestUnitFilesOracle::theSameActsLeaveTheSameLinks()
{
    QD_PROVES("S47", "S60");
    for (quint64 seed = 1; seed <= 10; ++seed) {
        Choices choices(seed);
        const QTemporaryDir theirs;
        const QTemporaryDir ours;
        const Tree tree = randomTree(choices);
        write(theirs.path(), tree);
        write(ours.path(), tree);
        const QString root = ours.path();
        const UnitFiles files({{root + kEtc, root + kRun, root + kLib}, root + kEtc, root + kRun});
        QStringList story{QStringLiteral("seed %1").arg(seed)};
        for (int i = 0; i < 12; ++i) {
            const Act act = randomAct(choices);
            story.append(act.words().join(u' '));
            const Answer answer = ask(theirs.path(), act.words());
            const bool done = act.run(files, root);
            const QByteArray told = '\n' + story.join(u'\n').toUtf8() + '\n';
            const QByteArray links = difference(linksIn(root), linksIn(theirs.path()));
            QVERIFY2(links.isEmpty(), told + links);
            const QByteArray states = difference(statesBy(files), statesBy(theirs.path()));
            QVERIFY2(states.isEmpty(), told + states);
            // Without a bus `disable` is content with what is not there.
            QVERIFY2(done == answer.done || act.verb == u"disable", told + answer.words.toUtf8());
        }
    }
}

QD_TEST_MAIN(TestUnitFilesOracle)
#include "tst_unit_files_oracle.moc"
