// SPDX-License-Identifier: GPL-3.0-or-later
#pragma once

#include "line.h"

#include <QByteArray>
#include <deque>
#include <memory>

struct VTerm;
struct VTermScreen;

namespace qd::terminal {

struct Size {
    int columns = 80;
    int rows = 24;
    bool operator==(const Size &) const = default;
};

struct Cursor {
    enum class Shape { Block, Underline, Bar };
    qint64 line = 0;
    int column = 0;
    Shape shape = Shape::Block;
    bool isVisible = true;
    bool blinks = false;
};

/// A place in the text; numbers of lines as in Screen.
struct Place {
    qint64 line = 0;
    int column = 0;
    auto operator<=>(const Place &) const = default;
};

/// What a terminal holds: bytes of programs in, lines out; keys in, bytes for programs out. The
/// escape sequences are libvterm's matter. Lines have numbers that stay theirs: the lines of the
/// screen come after those that have left it.
class Screen {
public:
    static constexpr qint64 kMostHistory = 10'000; ///< lines; the oldest go first

    explicit Screen(const Size &size = {});
    ~Screen();
    Q_DISABLE_COPY_MOVE(Screen)

    /// What programs have written.
    void write(const QByteArray &bytes);
    void resize(const Size &size);
    Size size() const { return m_size; }

    qint64 firstLine() const { return m_forgotten; }
    /// Where the screen begins; before it is what has left it.
    qint64 screenLine() const { return m_forgotten + qint64(m_history.size()); }
    qint64 endLine() const { return screenLine() + m_size.rows; }
    const Line &line(qint64 number) const;
    /// A line that is full goes on in the next one.
    QString text(Place from, Place to) const;

    const Cursor &cursor() const { return m_cursor; }
    const QString &title() const { return m_title; }
    /// A program draws on the whole screen: there is no history to scroll through.
    bool isWhole() const { return m_isWhole; }
    /// A program wants to know what the mouse does.
    bool wantsMouse() const { return m_mouse != 0; }

    /// A key by Qt's number, with Qt's modifiers, and the text that it makes. False: it has no
    /// meaning here.
    bool press(int key, int modifiers, const QString &text);
    /// Programs that ask for it are told that it was not typed.
    void paste(const QString &text);
    /// 1 left, 2 middle, 3 right, 4 the wheel up, 5 down.
    void click(int button, bool isDown, int row, int column);
    void movePointer(int row, int column);
    /// For the programs: what the above have made, and answers to what they asked.
    QByteArray takeOutput();

private:
    struct Hooks;
    void findCursor();
    void forgetOldest();

    Size m_size;
    std::unique_ptr<VTerm, void (*)(VTerm *)> m_terminal;
    VTermScreen *m_screen;
    std::deque<Line> m_history;
    qint64 m_forgotten = 0;
    mutable std::vector<Line> m_rows;  ///< of the screen, as they were read last
    mutable std::vector<bool> m_isOld; ///< by row: it has to be read again
    Cursor m_cursor;
    QString m_title;
    QByteArray m_titleBytes; ///< the fragments received so far
    bool m_isWhole = false;
    int m_mouse = 0;
    QByteArray m_output;
};

} // namespace qd::terminal
