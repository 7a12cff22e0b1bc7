using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>Specifies how a standard stream of a child process is connected.</summary>
internal enum ChildStreamMode
{
    /// <summary>The stream is redirected to <c>/dev/null</c>.</summary>
    Null,

    /// <summary>The stream is inherited from the parent process.</summary>
    Inherit,

    /// <summary>The stream is connected to the parent process through a pipe.</summary>
    Pipe,

    /// <summary>The stream is redirected to standard output, like <c>2&gt;&amp;1</c>. Valid only for standard error.</summary>
    Output,
}

/// <summary>Specifies how to start a <see cref="ChildProcess"/>. Arguments are byte arrays because Unix does not require UTF-8.</summary>
/// <param name="Command">The program and its arguments. A name without a slash is resolved only against the child's PATH.</param>
/// <param name="Environment">The complete environment of the child, as <c>NAME=value</c> entries.</param>
internal sealed record ChildStartInfo(IReadOnlyList<byte[]> Command, IReadOnlyList<byte[]> Environment)
{
    public ChildStreamMode Input { get; init; }

    public ChildStreamMode Output { get; init; }

    public ChildStreamMode Error { get; init; }

    /// <summary>Gets an open file to use as standard input instead of <see cref="Input"/>.</summary>
    public SafeHandle? InputHandle { get; init; }

    /// <summary>
    /// Gets the working directory, or null to inherit it. If set, the program path and the PATH entries must not be relative.
    /// </summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>
    /// Gets whether to create a new process group, so that <see cref="ChildProcess.SendSignal"/> also reaches descendants.
    /// </summary>
    public bool CreateNewProcessGroup { get; init; }

    /// <summary>Gets whether an executable file without a <c>#!</c> line is run with <c>/bin/sh</c>, as in execvp(3).</summary>
    public bool UseShellFallback { get; init; }

    /// <summary>
    /// Gets whether the child inherits ignored and blocked signals, which is required for <c>nohup</c>. SIGPIPE is always reset because the
    /// .NET runtime ignores it.
    /// </summary>
    public bool InheritSignals { get; init; }

    /// <summary>Gets whether the child inherits the ambient CAP_NET_RAW capability. See <see cref="AmbientCapabilities"/>.</summary>
    public bool InheritNetRawCapability { get; init; }

    /// <summary>Creates an instance by encoding the command and environment as UTF-8.</summary>
    public static ChildStartInfo Create(IEnumerable<string> command, IEnumerable<KeyValuePair<string, string>> environment) =>
        new([.. command.Select(Encoding.UTF8.GetBytes)], [.. environment.Select(v => Encoding.UTF8.GetBytes($"{v.Key}={v.Value}"))]);
}
