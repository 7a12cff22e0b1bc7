namespace ClusterMonitor.Hosting.Manual;

/// <summary>Renders a program's help as a man page using the man(7) macros.</summary>
internal static class ManPageRenderer
{
    public static string Render(string version, IReadOnlyList<CommandHelp> commands, IReadOnlyList<CommandExample> examples)
    {
        var page = new StringBuilder();
        var program = commands[0];
        AppendLine(page, $".TH {CliProgram.Name.ToUpperInvariant()} 1 \"\" \"ClusterMonitor {Escape(version)}\" \"ClusterMonitor\"");

        // Hyphenation and justification would alter commands and options that readers copy.
        AppendLine(page, ".nh");
        AppendLine(page, ".ad l");
        AppendSection(page, "NAME");
        AppendLine(page, $"{CliProgram.Name} \\- {Escape(program.Description)}");
        AppendSection(page, "SYNOPSIS");
        foreach (var command in commands.Where(c => c.IsRunnable))
        {
            AppendLine(page, $".B {Escape($"{CliProgram.Name} {command.Path}".Trim())}");
            AppendLine(page, FormatUsage(command));
            AppendLine(page, ".br");
        }

        AppendSection(page, "OPTIONS");
        AppendParameters(page, program.Options);
        AppendSection(page, "COMMANDS");
        var globalOptions = program.Options.Where(option => commands.All(c => c.Options.Contains(option))).ToHashSet();
        foreach (var command in commands.Skip(1).Where(c => c.IsRunnable))
        {
            AppendLine(page, $".SS {Escape(command.Path)}");
            AppendLine(page, Escape(command.Description));
            AppendParameters(page, command.Arguments.Concat(command.Options.Where(o => !globalOptions.Contains(o))));
        }

        AppendSection(page, "EXAMPLES");
        foreach (var example in examples)
        {
            AppendEntry(page, $"\\fB{Escape(example.CommandLine)}\\fR", example.Description);
        }

        AppendSection(page, "EXIT STATUS");
        AppendEntry(page, ExitCodes.Success.ToString(CultureInfo.InvariantCulture), "Success.");
        AppendEntry(
            page, ExitCodes.Failure.ToString(CultureInfo.InvariantCulture), "Failure. The last line on standard error gives the reason.");
        AppendEntry(page, ExitCodes.Usage.ToString(CultureInfo.InvariantCulture), "Invalid command line or configuration.");
        return page.ToString();
    }

    /// <summary>Lists the options first, because <c>agent job</c> passes everything after its arguments to the job's command.</summary>
    private static string FormatUsage(CommandHelp command)
    {
        var requiredOptions = command.Options.Where(o => o.IsRequired).Select(FormatParameter);
        var arguments =
            from argument in command.Arguments
            let usage = $"\\fI{Escape(argument.Name)}\\fR{(argument.IsRepeatable ? "..." : "")}"
            select argument.IsRequired ? usage : $"[{usage}]";
        return string.Join(' ', ["[options]", .. requiredOptions, .. arguments]);
    }

    private static string FormatParameter(ParameterHelp parameter) =>
        $"\\fB{Escape(parameter.Name)}\\fR" + (parameter.ValueName is { } name && name != parameter.Name ? $" \\fI{Escape(name)}\\fR" : "");

    private static void AppendParameters(StringBuilder page, IEnumerable<ParameterHelp> parameters)
    {
        foreach (var parameter in parameters)
        {
            AppendEntry(page, FormatParameter(parameter), parameter.Description);
        }
    }

    private static void AppendSection(StringBuilder page, string name) => AppendLine(page, $".SH {name}");

    private static void AppendEntry(StringBuilder page, string term, string text)
    {
        AppendLine(page, ".TP");
        AppendLine(page, term);
        AppendLine(page, Escape(text));
    }

    private static void AppendLine(StringBuilder page, string text) => page.Append(text).Append('\n');

    /// <summary>
    /// Escapes text for troff, which would otherwise treat a leading dot as a request and render some ASCII characters as typographic
    /// ones that a shell does not accept. See groff_man_style(7).
    /// </summary>
    private static string Escape(string text)
    {
        var escaped = text.Replace("\\", "\\e", StringComparison.Ordinal).Replace("-", "\\-", StringComparison.Ordinal)
            .Replace("`", "\\(ga", StringComparison.Ordinal).Replace("'", "\\(aq", StringComparison.Ordinal)
            .Replace("~", "\\(ti", StringComparison.Ordinal).Replace("^", "\\(ha", StringComparison.Ordinal);
        return escaped is ['.', ..] ? "\\&" + escaped : escaped;
    }
}
