using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using ClusterMonitor.NodeAgent.Collectors.Windows;

namespace ClusterMonitor.NodeAgent.Tests.Collectors;

/// <summary>Tests the native calls against a C library that enforces the Windows buffer size rules, which Wine does not enforce.</summary>
[SuppressMessage("Interoperability", "CA1416", Justification = "A C library replaces the Windows libraries.")]
public sealed class WindowsApiTests
{
    private const string FakeLibrarySource = """
        #include <errno.h>
        #include <stdio.h>
        #include <string.h>
        enum { MISMATCH = 0xC0000004, SERVICES = 9000 };
        int cores;
        unsigned short GetActiveProcessorGroupCount(void) { return (cores + 63) / 64; }
        int GetActiveProcessorCount(unsigned short group) { int left = cores - 64 * group; return left > 64 ? 64 : left; }
        int RtlNtStatusToDosError(int status) { return 24; }
        int NtQuerySystemInformationEx(int class, unsigned short *group, int size, char *out, int length, int *needed) {
            *needed = 48 * GetActiveProcessorCount(*group);
            if (class != 8 || length % 48 || length < *needed) return MISMATCH;
            memset(out, 0, *needed);
            return 0;
        }
        int NtQuerySystemInformation(int class, char *out, int length, int *needed) {
            unsigned short group = 0;
            return NtQuerySystemInformationEx(class, &group, 2, out, length, needed);
        }
        void *OpenSCManagerW(void *machine, void *database, int access) { return &cores; }
        int CloseServiceHandle(void *handle) { return 1; }
        struct row { unsigned short *name, *display; int status[9]; };
        int EnumServicesStatusExW(
            void *manager, int level, int type, int state, char *out, int length, int *needed, int *count, int *resume) {
            if (length > 256 * 1024) { errno = 1734; return 0; }
            struct row *row = (struct row *)out;
            unsigned short *text = (unsigned short *)(out + length);
            int next = resume ? *resume : 0;
            for (*count = 0; next < SERVICES && (char *)(row + 1) <= (char *)(text - 16); next++, row++, ++*count) {
                char name[16] = { 0 };
                sprintf(name, "service%d", next);
                text -= 16;
                for (int i = 0; i < 16; i++) text[i] = name[i];
                *row = (struct row){ text, text, { 0x10, 4 } };
            }
            *needed = (SERVICES - next) * 88;
            if (resume) *resume = next < SERVICES ? next : 0;
            errno = 234;
            return next == SERVICES;
        }
        """;

    private static readonly Lazy<nint> Library = new(CompileAndLoadLibrary);

    [FactRequires("cc")]
    public void Reads_all_cores_with_a_small_buffer()
    {
        foreach (var cores in new[] { 8, 96, 512 })
        {
            Marshal.WriteInt32(NativeLibrary.GetExport(Library.Value, "cores"), cores);
            byte[] buffer = [];
            Assert.Equal(48 * cores, new WindowsApi().Query(WindowsInfoClass.Processors, ref buffer).Bytes.Length);
            Assert.InRange(buffer.Length, 0, 32 * 1024);
        }
    }

    [FactRequires("cc")]
    public void Query_fails_at_the_size_limit_when_every_buffer_is_rejected()
    {
        _ = Library.Value;
        byte[] buffer = [];
        var error = Assert.Throws<IOException>(() => new WindowsApi().Query(WindowsInfoClass.Processes, ref buffer).Address);
        Assert.Contains("64 MiB", error.Message, StringComparison.Ordinal);
    }

    [FactRequires("cc")]
    public void Reads_a_service_list_larger_than_256_KiB_in_pages()
    {
        _ = Library.Value;
        byte[] buffer = [];
        var services = WindowsServiceWatcher.Parse(new WindowsApi().Query(WindowsInfoClass.Services, ref buffer));
        Assert.Equal(Enumerable.Range(0, 9000).Select(n => $"service{n}"), services.Select(s => s.Name));
    }

    /// <summary>
    /// Uses the Windows build of ServiceBase, in which RequestAdditionalTime throws unless a start or stop is pending. Neither is pending
    /// during a system shutdown.
    /// </summary>
    [Fact]
    [SuppressMessage("Usage", "CA1816", Justification = "The service is not constructed, so it must not be finalized.")]
    public void Service_stops_the_agent_on_system_shutdown()
    {
        const BindingFlags PrivateInstance = BindingFlags.Instance | BindingFlags.NonPublic;
        var context = new AssemblyLoadContext("windows");
        context.LoadFromAssemblyPath(
            Path.Combine(AppContext.BaseDirectory, "runtimes/win/lib/net11.0/System.ServiceProcess.ServiceController.dll"));
        var assembly = context.LoadFromAssemblyPath(typeof(WindowsServiceHost).Assembly.Location);
        var type = assembly.GetType(typeof(WindowsServiceHost).FullName!)!;
        var service = RuntimeHelpers.GetUninitializedObject(type);
        GC.SuppressFinalize(service);
        using var stop = new CancellationTokenSource();
        type.GetField("_stopSource", PrivateInstance)!.SetValue(service, stop);
        type.GetField("_runTask", PrivateInstance)!.SetValue(service, Task.FromResult(0));

        var error = Record.Exception(() => type.GetMethod("OnShutdown", PrivateInstance)!.Invoke(service, null));

        Assert.True(stop.IsCancellationRequested, $"The agent was not asked to stop. {error?.InnerException}");
        Assert.Null(error);
    }

    private static nint CompileAndLoadLibrary()
    {
        using var tree = new KernelTree().WithFile("windows.c", FakeLibrarySource);
        using var compiler = Process.Start("cc", ["-shared", "-fPIC", "-w", "-o", $"{tree.Root}/windows.so", $"{tree.Root}/windows.c"]);
        compiler.WaitForExit();
        Assert.Equal(0, compiler.ExitCode);
        var library = NativeLibrary.Load($"{tree.Root}/windows.so");
        NativeLibrary.SetDllImportResolver(
            typeof(WindowsApi).Assembly, (name, _, _) => name is "ntdll" or "kernel32" or "advapi32" ? library : 0);
        return library;
    }
}
