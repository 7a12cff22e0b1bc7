using System.Security.Cryptography;

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>The name of a program in series, process lists and rules. See <see cref="ProgramNamer"/>.</summary>
internal sealed record ProgramName
{
    private const int HeadLength = 24;
    private const int TailLength = ProgramMetrics.KeptTailLength;

    /// <param name="executable">The executable, interpreter or server, such as <c>python3</c>.</param>
    /// <param name="script">What it runs, such as <c>shop/report.py</c>, or an empty string.</param>
    public ProgramName(string executable, string script = "")
    {
        Text = ProgramMetrics.GetProgramName(NameSanitizer.Sanitize(Shorten(ProcessSample.FormatName(executable, script))));
        var hasScript = script.Length > 0 && Text.Length > executable.Length + 1 && Text[executable.Length] == ' ';
        Executable = hasScript ? Text[..executable.Length] : Text;
        Script = hasScript ? Text[(executable.Length + 1)..] : "";
    }

    public string Executable { get; }

    public string Script { get; }

    /// <summary>Gets the executable followed by the script.</summary>
    public string Text { get; }

    /// <summary>Replaces the middle of a long name with a hash, so that different names stay different.</summary>
    private static string Shorten(string name)
    {
        if (name.Length <= ProgramMetrics.MaxNameLength)
        {
            return name;
        }

        var head = name[..(char.IsLowSurrogate(name[HeadLength]) ? HeadLength - 1 : HeadLength)];
        var tail = name[^(char.IsLowSurrogate(name[^TailLength]) ? TailLength - 1 : TailLength)..];
        return $"{head}~{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(name)), 0, 2)}~{tail}";
    }
}
