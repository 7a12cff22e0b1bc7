using ClusterMonitor.NodeAgent.Helper.Actions;

namespace ClusterMonitor.NodeAgent.Helper.Logs;

internal enum LogSourceKind
{
    Unit,
    Kernel,

    /// <summary>All journal entries except container output, including those that have no unit.</summary>
    Journald,

    Container,
    File,
}

/// <summary>Identifies a log, or a set of logs if the name contains <c>*</c> or <c>?</c>.</summary>
/// <param name="Name">The unit name with its suffix, the container name or the absolute path. Empty for other kinds of log.</param>
internal sealed record LogSource(LogSourceKind Kind, string Name)
{
    public const string KernelName = "kernel";
    public const string JournaldName = "journald";
    public const string FilePrefix = "file:";

    public static readonly LogSource Kernel = new(LogSourceKind.Kernel, "");
    public static readonly LogSource Journald = new(LogSourceKind.Journald, "");

    public bool IsJournal => Kind is LogSourceKind.Unit or LogSourceKind.Kernel or LogSourceKind.Journald;

    public bool HasWildcard => ActionPermissions.HasWildcard(Name);

    /// <summary>Parses a unit name, <c>kernel</c>, <c>journald</c>, <c>container:NAME</c> or <c>file:/PATH</c>.</summary>
    /// <exception cref="FormatException">A file path is not absolute and normalized.</exception>
    public static LogSource Parse(string text)
    {
        if (text.StartsWith(FilePrefix, StringComparison.Ordinal))
        {
            var path = text[FilePrefix.Length..];
            return path.StartsWith('/') && !path.Any(char.IsControl) && !path[1..].Split('/').Any(segment => segment is "" or "." or "..")
                ? new LogSource(LogSourceKind.File, path)
                : throw new FormatException(
                    $"invalid log source \"{text}\"; expected an absolute path without . or .., such as file:/var/log/nginx/*.log");
        }

        return text == KernelName ? Kernel
            : text == JournaldName ? Journald
            : ActionPermissions.IsContainer(text) ? new LogSource(LogSourceKind.Container, text[ActionPermissions.ContainerPrefix.Length..])
            : new LogSource(LogSourceKind.Unit, ActionPermissions.NormalizeUnitName(text));
    }

    /// <summary>Returns true if this pattern matches a log. In a file pattern, wildcards do not match <c>/</c>.</summary>
    public bool Matches(LogSource log) => Kind == log.Kind && Kind switch
    {
        LogSourceKind.Kernel or LogSourceKind.Journald => true,
        LogSourceKind.File when Name.AsSpan().Count('/') != log.Name.AsSpan().Count('/') => false,
        _ => NamePattern.Matches(Name, log.Name),
    };

    public override string ToString() => Kind switch
    {
        LogSourceKind.Kernel => KernelName,
        LogSourceKind.Journald => JournaldName,
        LogSourceKind.Container => ActionPermissions.ContainerPrefix + Name,
        LogSourceKind.File => FilePrefix + Name,
        _ => Name,
    };
}
