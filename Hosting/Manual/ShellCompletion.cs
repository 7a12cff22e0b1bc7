namespace ClusterMonitor.Hosting.Manual;

/// <summary>
/// Scripts by which shells complete a program's verbs and options. They know them by heart, so that no key press starts the program.
/// </summary>
internal static class ShellCompletion
{
    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    public static string Write(string shell, IReadOnlyList<string> names, IReadOnlyList<CommandText> commands) => shell switch
    {
        "bash" => Bash(names, commands),
        "zsh" => Zsh(names, commands),
        _ => Fish(names, commands),
    };

    private static string Bash(IReadOnlyList<string> names, IReadOnlyList<CommandText> commands)
    {
        var function = FunctionOf(names);
        var script = new StringBuilder();
        script.Append($$"""
            {{function}}() {
                local at='' word words=''
                for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
                    case "$at $word" in
                        {{Paths(commands, " | ")}}) at="$at $word" ;;
                    esac
                done
                case "${COMP_WORDS[COMP_CWORD-1]}" in
                    {{string.Join(" | ", ValueOptions(commands))}}) return ;;
                esac
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Verbs.Select(v => v.Name).Concat(command.Options.Select(o => o.Name));
            script.Append($"        {ShellQuoting.Quote(At(command))}) words={ShellQuoting.Quote(string.Join(' ', words))} ;;\n");
        }

        // A word that is neither verb nor option may be a file.
        script.Append($$"""
                esac
                COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F {{function}} {{string.Join(' ', names)}}

            """);
        return script.ToString();
    }

    private static string Zsh(IReadOnlyList<string> names, IReadOnlyList<CommandText> commands)
    {
        var script = new StringBuilder();
        script.Append($$"""
            #compdef {{string.Join(' ', names)}}
            local at='' word
            local -a verbs options
            for word in "${(@)words[2,CURRENT-1]}"; do
                case "$at $word" in
                    ({{Paths(commands, "|")}}) at="$at $word" ;;
                esac
            done
            case "${words[CURRENT-1]}" in
                ({{string.Join('|', ValueOptions(commands))}}) _files; return ;;
            esac
            case "$at" in

            """);
        foreach (var command in commands)
        {
            var verbs = command.Verbs.Select(v => ShellQuoting.Quote($"{v.Name}:{v.Description}"));
            var options = command.Options.Select(o => ShellQuoting.Quote($"{o.Name}:{o.Description}"));
            script.Append(
                $"    ({ShellQuoting.Quote(At(command))})\n        verbs=({string.Join(' ', verbs)})\n"
                    + $"        options=({string.Join(' ', options)}) ;;\n");
        }

        script.Append("""
            esac
            if [[ ${words[CURRENT]} == -* ]]; then
                _describe option options
            elif (( $#verbs )); then
                _describe command verbs
            else
                _files
            fi

            """);
        return script.ToString();
    }

    private static string Fish(IReadOnlyList<string> names, IReadOnlyList<CommandText> commands)
    {
        var function = FunctionOf(names);
        var script = new StringBuilder();
        script.Append($$"""
            function {{function}}
                set -l at ''
                for word in (commandline -opc)[2..-1]
                    if contains -- "$at $word" {{Paths(commands, " ")}}
                        set at "$at $word"
                    end
                end
                test "$at" = "$argv[1]"
            end

            """);
        foreach (var name in names)
        {
            foreach (var command in commands)
            {
                var when = $"complete -c {name} -n \"{function} {ShellQuoting.Quote(At(command))}\"";
                foreach (var verb in command.Verbs)
                {
                    script.Append($"{when} -f -a {verb.Name} -d {FishQuote(verb.Description)}\n");
                }

                foreach (var option in command.Options)
                {
                    var kind = option.Name.StartsWith("--", StringComparison.Ordinal) ? "-l" : "-s";
                    script.Append(
                        $"{when} {kind} {option.Name.TrimStart('-')}{(option.Value is null ? "" : " -r")} -d "
                            + $"{FishQuote(option.Description)}\n");
                }
            }
        }

        return script.ToString();
    }

    private static string FunctionOf(IReadOnlyList<string> names) => "_" + names[^1].Replace('-', '_');

    /// <summary>How the scripts write down where they are: each verb behind a space.</summary>
    private static string At(CommandText command) => command.Path.Length == 0 ? "" : " " + command.Path;

    private static string Paths(IReadOnlyList<CommandText> commands, string between) =>
        string.Join(between, commands.Skip(1).Select(c => ShellQuoting.Quote(At(c))));

    private static IEnumerable<string> ValueOptions(IReadOnlyList<CommandText> commands) =>
        commands.SelectMany(c => c.Options).Where(o => o.Value is not null).Select(o => o.Name).Distinct();

    private static string FishQuote(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}
