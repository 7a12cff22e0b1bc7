namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>The name of a program in series, process lists and rules. See <see cref="ProgramNamer"/>.</summary>
internal sealed record ProgramName
{
    /// <param name="executable">The executable, interpreter or server, such as <c>python3</c>.</param>
    /// <param name="script">What it runs, such as <c>shop/report.py</c>, or an empty string.</param>
    public ProgramName(string executable, string script = "")
    {
        Text = ProgramMetrics.GetProgramName(NameSanitizer.Sanitize(ProcessSample.FormatName(executable, script)));
        var hasScript = script.Length > 0 && Text.Length > executable.Length + 1 && Text[executable.Length] == ' ';
        Executable = hasScript ? Text[..executable.Length] : Text;
        Script = hasScript ? Text[(executable.Length + 1)..] : "";
    }

    public string Executable { get; }

    public string Script { get; }

    /// <summary>Gets the executable followed by the script.</summary>
    public string Text { get; }
}
