namespace ClusterMonitor.Hosting.Manual;

/// <summary>A program's help as a man page, in the macros of man(7).</summary>
internal static class ManualPage
{
    /// <param name="names">The program's names, of which the first is the page's.</param>
    public static string Write(
        IReadOnlyList<string> names, string version, IReadOnlyList<CommandText> commands, IReadOnlyList<Example> examples)
    {
        var page = new StringBuilder();
        var program = commands[0];
        Line(page, $".TH {Escape(names[0]).ToUpperInvariant()} 1 \"\" \"ClusterMonitor {Escape(version)}\" \"ClusterMonitor\"");
        Section(page, "NAME");
        Line(page, $"{string.Join(", ", names.Select(Escape))} \\- {Escape(program.Description)}");
        Section(page, "SYNOPSIS");
        foreach (var command in commands.Where(c => c.Verbs.Count == 0 || c.Path.Length == 0))
        {
            Line(page, $".B {Escape($"{names[0]} {command.Path}".Trim())}");
            Line(page, string.Join(' ', command.Arguments.Select(a => $"\\fI{Escape(a.Name)}\\fR").Append("[options]")));
            Line(page, ".br");
        }

        Section(page, "OPTIONS");
        Parameters(page, program.Options);
        Section(page, "COMMANDS");
        var everywhere = program.Options.ToHashSet();
        foreach (var command in commands.Skip(1).Where(c => c.Verbs.Count == 0))
        {
            Line(page, $".SS {Escape(command.Path)}");
            Line(page, Escape(command.Description));
            Parameters(page, command.Arguments.Concat(command.Options.Where(o => !everywhere.Contains(o))));
        }

        Section(page, "EXAMPLES");
        foreach (var example in examples)
        {
            Entry(page, $"\\fB{Escape(example.Line)}\\fR", example.Purpose);
        }

        Section(page, "EXIT STATUS");
        Entry(page, ExitCodes.Done.ToString(CultureInfo.InvariantCulture), "Done.");
        Entry(page, ExitCodes.Failed.ToString(CultureInfo.InvariantCulture), "It failed; the last line on standard error has the reason.");
        Entry(page, ExitCodes.Usage.ToString(CultureInfo.InvariantCulture), "The command line or the configuration is wrong.");
        return page.ToString();
    }

    private static void Parameters(StringBuilder page, IEnumerable<ParameterText> parameters)
    {
        foreach (var parameter in parameters)
        {
            var value = parameter.Value is { } name && name != parameter.Name ? $" \\fI{Escape(name)}\\fR" : "";
            Entry(page, $"\\fB{Escape(parameter.Name)}\\fR{value}", parameter.Description);
        }
    }

    private static void Section(StringBuilder page, string name) => Line(page, $".SH {name}");

    private static void Entry(StringBuilder page, string term, string text)
    {
        Line(page, ".TP");
        Line(page, term);
        Line(page, Escape(text));
    }

    private static void Line(StringBuilder page, string text) => page.Append(text).Append('\n');

    /// <summary>
    /// Escapes text for troff: a plain dash would become a hyphen; a dot or an apostrophe at the start of a line a command.
    /// </summary>
    private static string Escape(string text)
    {
        var plain = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal);
        return plain is ['.' or '\'', ..] ? "\\&" + plain : plain;
    }
}
