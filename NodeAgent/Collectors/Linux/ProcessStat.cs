using System.Runtime.InteropServices;

namespace ClusterMonitor.NodeAgent.Collectors.Linux;

/// <summary>Stores a kernel process name (comm), which consists of up to 15 arbitrary bytes.</summary>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct ProcessName(long Low, long High)
{
    public static ProcessName FromBytes(ReadOnlySpan<byte> name)
    {
        Span<byte> padded = stackalloc byte[16];
        padded.Clear();
        name[..Math.Min(name.Length, padded.Length)].CopyTo(padded);
        var words = MemoryMarshal.Cast<byte, long>(padded);
        return new ProcessName(words[0], words[1]);
    }

    public override string ToString()
    {
        ReadOnlySpan<long> words = [Low, High];
        var bytes = MemoryMarshal.AsBytes(words);
        var end = bytes.IndexOf((byte)0);
        return NameSanitizer.Sanitize(end < 0 ? bytes : bytes[..end]);
    }
}

/// <summary>A subset of the fields in /proc/PID/stat. Times are in clock ticks and memory is in pages. See proc_pid_stat(5).</summary>
internal readonly record struct ProcessStat(ProcessName Name, long CpuTicks, int Threads, long StartTicks, long ResidentPages)
{
    // PF_EXITING, PF_FORKNOEXEC and PF_KTHREAD in include/linux/sched.h.
    private const long ExitingFlag = 0x4;
    private const long ForkedFlag = 0x40;
    private const long KernelThreadFlag = 0x200000;

    /// <summary>Gets the single-letter state code used by ps.</summary>
    public char State { get; init; }

    public int ParentPid { get; init; }

    /// <summary>Gets the CPU time of the children that the process has waited for, including that of their children.</summary>
    public long ChildCpuTicks { get; init; }

    /// <summary>Gets whether the process has not executed a program since it was forked.</summary>
    public bool IsForked { get; init; }

    public bool IsKernelThread { get; init; }

    /// <summary>Gets whether the last thread is exiting or is a zombie, in which case the process has no memory.</summary>
    public bool IsExiting { get; init; }

    /// <summary>
    /// Parses a line such as "8508 (name) S 1 ...". The name can contain spaces and parentheses, so it extends to the last closing
    /// parenthesis. Returns false if the line is malformed.
    /// </summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out ProcessStat stat)
    {
        var nameStart = text.IndexOf((byte)'(');
        var nameEnd = text.LastIndexOf((byte)')');
        if (nameStart < 0 || nameEnd < nameStart)
        {
            stat = default;
            return false;
        }

        // Field numbers are 1-based, and the first field after the name is field 3.
        var fields = new KernelTextReader(text[(nameEnd + 1)..]);
        var state = fields.ReadToken() is [var code, ..] ? (char)code : '?';
        var parentPid = fields.ReadInt64();
        fields.Skip(9 - 5);
        var flags = fields.ReadInt64();
        fields.Skip(14 - 10);
        var cpuTicks = fields.ReadInt64() + fields.ReadInt64();
        var childCpuTicks = fields.ReadInt64() + fields.ReadInt64();
        fields.Skip(20 - 18);
        var threads = fields.ReadInt64();
        fields.Skip(1);
        var startTicks = fields.ReadInt64();
        fields.Skip(1);
        var residentPages = fields.ReadInt64();
        stat = new ProcessStat(
            ProcessName.FromBytes(text[(nameStart + 1)..nameEnd]),
            cpuTicks,
            (int)Math.Min(threads, int.MaxValue),
            startTicks,
            Math.Min(residentPages, 1L << 42))
        {
            State = state,
            ParentPid = (int)Math.Min(parentPid, int.MaxValue),
            ChildCpuTicks = childCpuTicks,
            IsForked = (flags & ForkedFlag) != 0,
            IsKernelThread = (flags & KernelThreadFlag) != 0,
            IsExiting = (flags & ExitingFlag) != 0 && threads <= 1,
        };
        return threads > 0 || residentPages == 0;
    }

    /// <summary>Returns the CPU time in nanoseconds from /proc/PID/schedstat, or 0 if the kernel does not track it.</summary>
    public static long ParseRunTimeNs(ReadOnlySpan<byte> text) => new KernelTextReader(text).ReadInt64();
}
