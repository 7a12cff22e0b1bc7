namespace ClusterMonitor.Hosting.Manual;

/// <summary>Generates static shell completion scripts, so that completion does not have to start the program on each key press.</summary>
internal static class CompletionScriptGenerator
{
    public static readonly string[] Shells = ["bash", "zsh", "fish"];

    public static string Generate(string shell, IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands) => shell switch
    {
        "bash" => GenerateBash(names, commands),
        "zsh" => GenerateZsh(names, commands),
        _ => GenerateFish(names, commands),
    };

    private static string GenerateBash(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var function = GetFunctionName(names);
        var script = new StringBuilder();
        script.Append($$"""
            {{function}}() {
                local at='' word words=''
                for word in "${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
                    case "$at $word" in
                        {{JoinCommandKeys(commands, " | ")}}) at="$at $word" ;;
                    esac
                done
                case "${COMP_WORDS[COMP_CWORD-1]}" in
                    {{string.Join(" | ", GetOptionsWithValues(commands))}}) return ;;
                esac
                case "$at" in

            """);
        foreach (var command in commands)
        {
            var words = command.Subcommands.Select(v => v.Name).Concat(command.Options.Select(o => o.Name));
            script.Append(
                $"        {ShellQuoting.Quote(GetCommandKey(command))}) words={ShellQuoting.Quote(string.Join(' ', words))} ;;\n");
        }

        // Fall back to file name completion if no command or option matches.
        script.Append($$"""
                esac
                COMPREPLY=($(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}"))
            }
            complete -o default -F {{function}} {{string.Join(' ', names)}}

            """);
        return script.ToString();
    }

    private static string GenerateZsh(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var script = new StringBuilder();
        script.Append($$"""
            #compdef {{string.Join(' ', names)}}
            local at='' word
            local -a verbs options
            for word in "${(@)words[2,CURRENT-1]}"; do
                case "$at $word" in
                    ({{JoinCommandKeys(commands, "|")}}) at="$at $word" ;;
                esac
            done
            case "${words[CURRENT-1]}" in
                ({{string.Join('|', GetOptionsWithValues(commands))}}) _files; return ;;
            esac
            case "$at" in

            """);
        foreach (var command in commands)
        {
            var subcommands = command.Subcommands.Select(v => ShellQuoting.Quote($"{v.Name}:{v.Description}"));
            var options = command.Options.Select(o => ShellQuoting.Quote($"{o.Name}:{o.Description}"));
            script.Append(
                $"    ({ShellQuoting.Quote(GetCommandKey(command))})\n        verbs=({string.Join(' ', subcommands)})\n"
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

    private static string GenerateFish(IReadOnlyList<string> names, IReadOnlyList<CommandHelp> commands)
    {
        var function = GetFunctionName(names);
        var script = new StringBuilder();
        script.Append($$"""
            function {{function}}
                set -l at ''
                for word in (commandline -opc)[2..-1]
                    if contains -- "$at $word" {{JoinCommandKeys(commands, " ")}}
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
                var completePrefix = $"complete -c {name} -n \"{function} {ShellQuoting.Quote(GetCommandKey(command))}\"";
                foreach (var subcommand in command.Subcommands)
                {
                    script.Append($"{completePrefix} -f -a {subcommand.Name} -d {QuoteForFish(subcommand.Description)}\n");
                }

                foreach (var option in command.Options)
                {
                    var kind = option.Name.StartsWith("--", StringComparison.Ordinal) ? "-l" : "-s";
                    script.Append(
                        $"{completePrefix} {kind} {option.Name.TrimStart('-')}{(option.ValueName is null ? "" : " -r")} -d "
                            + $"{QuoteForFish(option.Description)}\n");
                }
            }
        }

        return script.ToString();
    }

    private static string GetFunctionName(IReadOnlyList<string> names) => "_" + names[^1].Replace('-', '_');

    /// <summary>
    /// Returns the key that identifies a command in the completion scripts. Each subcommand name in the key is preceded by a space.
    /// </summary>
    private static string GetCommandKey(CommandHelp command) => command.Path.Length == 0 ? "" : " " + command.Path;

    private static string JoinCommandKeys(IReadOnlyList<CommandHelp> commands, string separator) =>
        string.Join(separator, commands.Skip(1).Select(c => ShellQuoting.Quote(GetCommandKey(c))));

    private static IEnumerable<string> GetOptionsWithValues(IReadOnlyList<CommandHelp> commands) =>
        commands.SelectMany(c => c.Options).Where(o => o.ValueName is not null).Select(o => o.Name).Distinct();

    private static string QuoteForFish(string text) =>
        $"'{text.Replace("\\", "\\\\", StringComparison.Ordinal).Replace("'", "\\'", StringComparison.Ordinal)}'";
}
