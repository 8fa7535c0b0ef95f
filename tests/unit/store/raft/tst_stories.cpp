// SPDX-License-Identifier: GPL-3.0-or-later
// Stories of consensus, told in full: stories/README.md.
#include "tests/support/proof.h"
#include "tests/unit/store/raft/story_player.h"

#include <QDir>

using namespace qd;
using namespace qd::raft::test;

class TestStories : public QObject {
    Q_OBJECT

    static QDir folder() { return {QStringLiteral(QD_STORIES)}; }

    /// The story again, with what happens now.
    static QStringList retold(const QStringList &lines)
    {
        StoryPlayer player;
        QStringList out;
        for (const QString &line : lines) {
            const bool isCommand = line.startsWith(QLatin1String("> "));
            if (!isCommand && !line.startsWith(QLatin1Char('#')) && !line.isEmpty())
                continue;
            out.append(line);
            if (isCommand)
                out.append(player.play(line.mid(2)));
        }
        return out;
    }

private Q_SLOTS:
    void thereAreEnough() { QVERIFY(folder().entryList({QStringLiteral("*.txt")}).size() >= 40); }

    void itGoesAsItIsTold_data()
    {
        QTest::addColumn<QString>("name");
        const QStringList names = folder().entryList({QStringLiteral("*.txt")});
        for (const QString &name : names)
            QTest::newRow(qPrintable(name)) << name;
    }

    void itGoesAsItIsTold()
    {
        QFETCH(QString, name);
        QFile file(folder().filePath(name));
        QVERIFY(file.open(QIODevice::ReadOnly));
        const QStringList lines = QString::fromUtf8(file.readAll()).split(QLatin1Char('\n'));
        file.close();
        const QStringList now = retold(lines);
        if (qEnvironmentVariableIsSet("QD_TELL_STORIES")) {
            QVERIFY(file.open(QIODevice::WriteOnly));
            file.write(now.join(QLatin1Char('\n')).toUtf8());
            return;
        }
        for (qsizetype i = 0; i < std::max(now.size(), lines.size()); ++i) {
            const QByteArray where = QStringLiteral("%1:%2").arg(name).arg(i + 1).toUtf8();
            QVERIFY2(
                now.value(i) == lines.value(i), where + "\n  told: " + lines.value(i).toUtf8() +
                                                    "\n  now:  " + now.value(i).toUtf8());
        }
    }
};

QD_TEST_MAIN(TestStories)
#include "tst_stories.moc"
