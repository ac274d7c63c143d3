#!/usr/bin/env node
// The command `headwater`: runs the binary, and passes on signals and the exit code.
'use strict'

const { spawn } = require('node:child_process')
const { constants } = require('node:os')
const { isatty } = require('node:tty')

const { binary } = require('./index.js')

// The handlers come first: a signal just after the spawn would otherwise end this process and leave the binary running.
process.on('SIGTERM', () => child.kill('SIGTERM'))
process.on('SIGHUP', () => child.kill('SIGHUP'))
// A terminal sends Ctrl-C to the binary too, and a second one would abort its orderly shutdown.
process.on('SIGINT', () => isatty(0) || child.kill('SIGINT'))
const child = spawn(binary(), process.argv.slice(2), { stdio: 'inherit' })
child.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : (code ?? 1)))
