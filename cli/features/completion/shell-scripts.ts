/**
 * Each script calls `skerry __complete` at every press of the Tab key. The first line of the output
 * is `files`, or `words` followed by the candidates, each with a description after a tab.
 */
export const SHELL_SCRIPTS = {
  bash: `# skerry completion for bash
_skerry() {
  local line kind="" typed="\${COMP_LINE:0:COMP_POINT}" current="\${COMP_WORDS[COMP_CWORD]}" word=""
  local -a words=()
  read -ra words <<< "$typed"
  [[ "$typed" == *[[:space:]] ]] && words+=("")
  word="\${words[\${#words[@]}-1]}"
  # Bash also splits words at \`@\`, \`=\` and \`:\`, and replaces only the last part.
  local before=""
  [[ "$current" != "$word" && "$word" == *"$current" ]] && before="\${word%"$current"}"
  COMPREPLY=()
  while IFS= read -r line; do
    if [[ -z "$kind" ]]; then kind="$line"; continue; fi
    line="\${line%%$'\\t'*}"
    [[ "$line" == "$word"* ]] && COMPREPLY+=("\${line#"$before"}")
  done < <("$1" __complete -- "\${words[@]:1}" 2>/dev/null)
  [[ "$kind" == files ]] && compopt -o default 2>/dev/null
  return 0
}
complete -F _skerry skerry
`,
  zsh: `#compdef skerry
_skerry() {
  local -a lines names
  local line
  lines=("\${(@f)$("$words[1]" __complete -- "\${(@)words[2,CURRENT]}" 2>/dev/null)}")
  if [[ "$lines[1]" == files ]]; then
    _files
    return
  fi
  for line in "\${(@)lines[2,-1]}"; do
    [[ -n "$line" ]] && names+=("\${\${line%%$'\\t'*}//:/\\\\:}:\${line#*$'\\t'}")
  done
  _describe skerry names
}
if [[ "$funcstack[1]" == _skerry ]]; then _skerry "$@"; else compdef _skerry skerry; fi
`,
  fish: `# skerry completion for fish
function __skerry_complete
  set -l words (commandline -opc)
  set -l lines ($words[1] __complete -- $words[2..-1] (commandline -ct) 2>/dev/null)
  if test "$lines[1]" = files
    __fish_complete_path (commandline -ct)
  else
    printf '%s\\n' $lines[2..-1]
  end
end
complete -c skerry -f -a '(__skerry_complete)'
`,
} as const;
