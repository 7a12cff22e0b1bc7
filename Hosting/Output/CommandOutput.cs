namespace ClusterMonitor.Hosting.Output;

/// <summary>
/// Writes the tables and sentences of one command. On a terminal, they are fitted to its size. Otherwise, everything is written in full.
/// Control characters are escaped, because names and texts can come from other hosts.
/// </summary>
/// <param name="isWide">Whether to write everything in full on a terminal too.</param>
public sealed class CommandOutput(ProgramContext context, bool isWide = false)
{
    public const string WideOption = "--wide";

    private const string DefaultEmptyText = "nothing to list";
    private const string IncompleteHint = $"Add {WideOption} to see everything.";

    /// <summary>The number of lines for notes below output that is taller than the screen anyway.</summary>
    private const int NoteLinesWhenScrolling = 6;

    private readonly List<string> _notes = [];
    private readonly List<string> _warningLines = [];
    private int _lineCount;
    private bool _isIncomplete;

    public ProgramContext Context => context;

    public bool IsTerminal => context.Terminals.IsOutputTerminal;

    /// <summary>Gets the width that the output must fit, or null if there is no limit.</summary>
    public int? Width => IsFitted ? context.GetTerminalSize().Columns : null;

    /// <summary>Gets the number of lines that still fit on the screen together with the warnings, the hint and the next prompt.</summary>
    public int RemainingLines => IsFitted ? context.GetTerminalSize().Rows - _lineCount - _warningLines.Count - 2 : int.MaxValue;

    private bool IsFitted => IsTerminal && !isWide;

    private string Ellipsis => TerminalStatus.IsUtf8(context.Environment.GetValueOrDefault) ? "…" : "...";

    public void WriteTable(IReadOnlyList<OutputColumn> columns, IEnumerable<string[]> rows, string emptyText = DefaultEmptyText) =>
        WriteTable(new OutputTable(columns, rows), emptyText);

    /// <param name="emptyText">The sentence that a terminal shows instead of headings without rows. A pipe gets the headings.</param>
    public void WriteTable(OutputTable table, string emptyText = DefaultEmptyText)
    {
        if (IsTerminal && table is { IsEmpty: true, HasHeadings: true })
        {
            WriteLine(emptyText);
        }
        else
        {
            Write(Format(table));
        }
    }

    /// <summary>Writes the first rows of a table, followed by the number of all rows.</summary>
    /// <param name="maxLines">The number of lines that the table may use. At least one row is shown.</param>
    /// <param name="noun">The plural noun for the rows.</param>
    /// <param name="omittedCount">The number of further rows, which the caller has not received.</param>
    public void WriteTopRows(
        IReadOnlyList<OutputColumn> columns, IReadOnlyList<string[]> rows, int maxLines, string noun, int omittedCount = 0)
    {
        if (rows.Count == 0)
        {
            WriteTable(columns, rows, $"no {noun}");
            return;
        }

        var total = rows.Count + omittedCount;

        // A row can take more than one line.
        var count = Math.Min(rows.Count, Math.Max(1, maxLines));
        var table = Format(new OutputTable(columns, rows.Take(count)));
        while (count > 1 && table.Lines.Count + (count < total ? 1 : 0) > maxLines)
        {
            table = Format(new OutputTable(columns, rows.Take(--count)));
        }

        Write(table);
        if (count < total)
        {
            WriteLine(string.Create(CultureInfo.InvariantCulture, $"{count} of {total} {noun}"));
            _isIncomplete |= count < rows.Count;
        }
    }

    /// <summary>Writes values behind their labels. Fields without a value are omitted.</summary>
    public void WriteFields(params IEnumerable<(string Label, string Value)> fields) => WriteLines(LineFitter.FormatFields(fields, Width));

    /// <summary>Writes a sentence, which a terminal gets wrapped at spaces. Do not use it for text that users copy.</summary>
    /// <param name="indent">The indentation of the continuation lines.</param>
    public void WriteLine(string text = "", int? indent = null)
    {
        var escaped = ControlCharEscaper.Escape(text);
        WriteLines(Width is { } width ? LineFitter.Wrap(escaped, width, indent) : [escaped]);
    }

    /// <summary>Writes a warning to standard error, so that it does not affect parsers. A terminal shows it last, and in full.</summary>
    public void WriteWarning(string text)
    {
        _warningLines.AddRange(context.FormatError($"warning: {text}"));
        if (!IsFitted)
        {
            FlushWarnings();
        }
    }

    /// <summary>Writes evidence or a hint. A terminal shows these after the table, as far as the table stays on the screen.</summary>
    public void WriteNote(string text)
    {
        if (IsFitted)
        {
            _notes.Add(ControlCharEscaper.Escape(text));
        }
        else
        {
            WriteLine(text);
        }
    }

    /// <summary>Writes the pending notes and warnings, and says if anything was left out.</summary>
    public void Complete()
    {
        if ((_notes.Count > 0 || _isIncomplete) && Width is { } width)
        {
            FlushNotes(width);
        }

        FlushWarnings();
    }

    private FormattedTable Format(OutputTable table) =>
        table.Format(new OutputFormat(Width, IsTerminal && TextStyles.AreSupported(context.Environment), Ellipsis));

    private void Write(FormattedTable table)
    {
        _isIncomplete |= !table.IsComplete;
        WriteLines(table.Lines);
        foreach (var footnote in table.Columns.SelectMany(column => column.Footnotes))
        {
            WriteNote(footnote);
        }
    }

    private void FlushWarnings()
    {
        foreach (var line in _warningLines)
        {
            context.Error.WriteLine(line);
        }

        _warningLines.Clear();
    }

    private void FlushNotes(int width)
    {
        // The last row of the screen holds the next prompt.
        var rows = context.GetTerminalSize().Rows;
        var freeLines = _lineCount < rows ? rows - _lineCount - _warningLines.Count - 1 : NoteLinesWhenScrolling;
        List<string> lines = [.. _notes.SelectMany(note => LineFitter.Wrap(note, width))];
        if (lines.Count + (_isIncomplete ? 1 : 0) > freeLines)
        {
            lines = [.. _notes.Take(freeLines - 1).Select(note => LineFitter.Shorten(note, width, Ellipsis))];
            _isIncomplete = true;
        }

        if (_isIncomplete && freeLines > 0)
        {
            lines.Add(IncompleteHint);
        }

        WriteLines(lines);
    }

    private void WriteLines(IReadOnlyList<string> lines)
    {
        foreach (var line in lines)
        {
            context.Out.WriteLine(line);
        }

        _lineCount += lines.Count;
    }
}
