using System.Text.RegularExpressions;

namespace ClusterMonitor.NodeAgent.Collectors.Programs;

/// <param name="Server">The server that runs the application, or null if the interpreter remains the executable.</param>
/// <param name="Application">The module or file, or an empty string if it cannot be identified with certainty.</param>
internal readonly record struct LaunchedApplication(string? Server, string Application);

/// <summary>Finds the application in the arguments of a program that runs many different applications.</summary>
internal static partial class Launcher
{
    /// <summary>The options of the Python servers that take no value. Any other option is assumed to take one.</summary>
    private static readonly string[] ServerFlags =
    [
        "-D", "-R", "--daemon", "--preload", "--reload", "--reuse-port", "--capture-output", "--enable-stdio-inheritance", "--factory",
        "--proxy-headers", "--access-log", "--use-colors", "--no-access-log", "--no-proxy-headers", "--no-server-header",
    ];

    public static bool IsKnown(string program) => Find(program, []) is not null;

    /// <summary>Returns null if the program is not a launcher.</summary>
    /// <param name="program">The file or module name of the launcher.</param>
    public static LaunchedApplication? Find(string program, string[] arguments) => program switch
    {
        "gunicorn" or "uvicorn" or "hypercorn" or "daphne" or "granian" => new(program, GetModule(FindPositional(arguments))),
        "celery" or "flask" => new(program, GetModule(FindValue(arguments, "-A", "--app"))),
        "uwsgi" or "uwsgi-core" or "uwsgi_python3" => new("uwsgi", FindUwsgiApplication(arguments)),
        "streamlit" or "deno" or "bun" => new(program, FindScript(arguments) ?? ""),
        "torchrun" or "torch.distributed.run" or "torch.distributed.launch" or "accelerate" or "deepspeed" or "tsx" or "ts-node"
            when FindScript(arguments) is { } script => new(null, script),
        _ => null,
    };

    private static string FindUwsgiApplication(string[] arguments)
    {
        var module = GetModule(FindValue(arguments, "-w", "--module"));
        if (module.Length > 0)
        {
            return module;
        }

        // A config file can also be a URL with credentials.
        var file = FindValue(arguments, "--ini", "--wsgi-file");
        return file.Contains(':') ? "" : file;
    }

    private static string? FindScript(string[] arguments) =>
        Array.Find(arguments, argument => ApplicationPath.IsScriptFile(argument) && !argument.AsSpan().ContainsAny("=:"));

    /// <summary>Returns the last value of an option, which overrides earlier ones.</summary>
    private static string FindValue(string[] arguments, params string[] options)
    {
        for (var i = arguments.Length - 1; i >= 0; i--)
        {
            if (arguments[i].Split('=', 2) is [var option, var value] && options.Contains(option))
            {
                return value;
            }

            if (i > 0 && options.Contains(arguments[i - 1]))
            {
                return arguments[i];
            }
        }

        return "";
    }

    private static string FindPositional(string[] arguments)
    {
        var isValue = false;
        foreach (var argument in arguments)
        {
            if (argument.StartsWith('-'))
            {
                // In "-w4", the value is part of the option.
                var hasValue = argument.Contains('=') || (argument.Length > 2 && argument[1] != '-');
                isValue = !hasValue && !ServerFlags.Contains(argument);
            }
            else if (isValue)
            {
                isValue = false;
            }
            else
            {
                return argument;
            }
        }

        return "";
    }

    /// <summary>The text after the module can be a factory call with arguments, as in <c>shop:create_app(key="…")</c>.</summary>
    private static string GetModule(string application) => Module().Match(application).Value;

    [GeneratedRegex(@"\A[A-Za-z_][\w.]*(?=:|\z)")]
    private static partial Regex Module();
}
