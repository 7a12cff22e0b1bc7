using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <summary>The first argument of a process, which is the path of its executable or a title that the process has set.</summary>
/// <param name="Application">
/// The script or application that the title names. It is empty for an application server whose title names none, and null for other
/// programs.
/// </param>
internal readonly partial record struct ProcessTitle(string Executable, string? Application = null)
{
    private const int KernelNameBytes = 15;

    public static ProcessTitle Parse(ProcessCommandLine line, string kernelName)
    {
        var text = line.Arguments[0];
        if (line.IsWindows || IsPathWithSpaces(text, kernelName))
        {
            return new ProcessTitle(ProcessCommandLine.GetFileName(text));
        }

        text = StatusPrefix().Replace(text, "");

        // A login shell starts with "-", and a process that survives the initrd with "@".
        var executable = ProcessCommandLine.GetFileName(GetFirstWord(text)).TrimStart('-', '@', '[').TrimEnd(':');
        if (executable is "" or "exe" or "init")
        {
            return new ProcessTitle(GetFirstWord(kernelName));
        }

        if (text.Split(' ', 3) is not [_, var secondWord, ..])
        {
            return new ProcessTitle(executable);
        }

        return executable switch
        {
            "gunicorn" or "puma" => new ProcessTitle(executable, GetTag(BracketedTag(), text)),
            "sidekiq" => new ProcessTitle(executable, GetTag(SidekiqTag(), text)),
            "celeryd" or "celery" => new ProcessTitle("celery", ""),
            "unicorn" or "unicorn_rails" or "starman" or "next-server" or "npm" => new ProcessTitle(executable, ""),

            // PM2 sets titles such as "node /srv/shop/index.js".
            _ when Interpreter.Find(executable) is not null && !Interpreter.IsOption(secondWord)
                && ApplicationPath.IsScriptFile(secondWord) => new ProcessTitle(executable, secondWord),
            _ => new ProcessTitle(executable),
        };
    }

    /// <summary>The words after the first one can be arguments.</summary>
    public static string GetFirstWord(string title) => title.Split(' ', 2)[0];

    /// <summary>
    /// Determines whether a title, such as "nginx: worker process", describes a process that can outlive the main process of its server.
    /// </summary>
    public static bool IsSubordinate(ProcessCommandLine line) =>
        line.Arguments[0].Split(' ', 3) is [[.., ':'], not "master", ..];

    /// <summary>Determines whether the kernel has named a process after a file, which it does with the first 15 bytes.</summary>
    public static bool IsKernelName(string kernelName, string file) => file == kernelName
        || (Encoding.UTF8.GetByteCount(kernelName) >= KernelNameBytes && file.StartsWith(kernelName, StringComparison.Ordinal));

    /// <summary>Unlike a title with arguments, the path of an executable matches the kernel's name.</summary>
    private static bool IsPathWithSpaces(string text, string kernelName)
    {
        if (!text.Contains(' ') || !text.Contains('/') || text.Contains(" -", StringComparison.Ordinal))
        {
            return false;
        }

        var file = ProcessCommandLine.GetFileName(text);
        return IsKernelName(kernelName, file) && (kernelName.Contains(' ') || !file.Contains(' '));
    }

    /// <summary>The default tag of Puma and Sidekiq is the name of the working directory, which can be that of a release.</summary>
    private static string GetTag(Regex pattern, string title)
    {
        var tag = pattern.Match(title).Groups["tag"].Value;
        return ApplicationPath.IsGeneric(tag) ? "" : tag;
    }

    /// <summary>Matches a prefix such as "[ready] ".</summary>
    [GeneratedRegex(@"\A\[\w+\] ")]
    private static partial Regex StatusPrefix();

    /// <summary>Matches the tags of "gunicorn: worker [shop.wsgi:app]" and "puma 6.4.2 (tcp://0.0.0.0:3000) [shop]".</summary>
    [GeneratedRegex(@"\A(gunicorn:|puma:|puma \d).*? \[(?<tag>[\w.-]+)(:.*)?\]\z")]
    private static partial Regex BracketedTag();

    /// <summary>Matches the tag of "sidekiq 7.2.0 shop [0 of 5 busy]".</summary>
    [GeneratedRegex(@"\Asidekiq \d\S* (?<tag>[\w.-]+) \[")]
    private static partial Regex SidekiqTag();
}
