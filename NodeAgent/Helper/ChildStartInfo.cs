using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Helper;

/// <summary>What a standard stream of a child process is connected to.</summary>
internal enum ChildStream
{
    /// <summary><c>/dev/null</c>.</summary>
    Null,

    /// <summary>The same stream of this process.</summary>
    Inherit,

    /// <summary>A pipe to this process.</summary>
    Pipe,

    /// <summary>The child's standard output, like <c>2&gt;&amp;1</c>. Valid for standard error only.</summary>
    Output,
}

/// <summary>Describes how to start a <see cref="ChildProcess"/>. Arguments are bytes, because Unix does not require UTF-8.</summary>
/// <param name="Command">The program and its arguments. A name without a slash is looked up in the child's PATH, and nowhere else.</param>
/// <param name="Environment">The child's entire environment, as <c>NAME=value</c> entries.</param>
internal sealed record ChildStartInfo(IReadOnlyList<byte[]> Command, IReadOnlyList<byte[]> Environment)
{
    public ChildStream Input { get; init; }

    public ChildStream Output { get; init; }

    public ChildStream Error { get; init; }

    /// <summary>An open file to use as standard input instead of <see cref="Input"/>.</summary>
    public SafeHandle? InputHandle { get; init; }

    /// <summary>Null keeps the current directory. If it is set, the program and the entries of PATH must not be relative paths.</summary>
    public string? WorkingDirectory { get; init; }

    /// <summary>Starts a process group, so that <see cref="ChildProcess.Signal"/> also reaches the child's descendants.</summary>
    public bool NewProcessGroup { get; init; }

    /// <summary>Runs an executable file that has no <c>#!</c> line with <c>/bin/sh</c>, as execvp(3) does.</summary>
    public bool ShellFallback { get; init; }

    /// <summary>
    /// Keeps the signals that this process ignores or blocks, as <c>nohup</c> requires. Otherwise all are reset. SIGPIPE is always reset,
    /// because the .NET runtime ignores it.
    /// </summary>
    public bool InheritSignals { get; init; }

    /// <summary>Passes an ambient CAP_NET_RAW on to the child. See <see cref="AmbientCapabilities"/>.</summary>
    public bool InheritNetRaw { get; init; }

    /// <summary>Encodes a command and its environment as UTF-8.</summary>
    public static ChildStartInfo Create(IEnumerable<string> command, IEnumerable<KeyValuePair<string, string>> environment) =>
        new([.. command.Select(Encoding.UTF8.GetBytes)], [.. environment.Select(v => Encoding.UTF8.GetBytes($"{v.Key}={v.Value}"))]);
}
